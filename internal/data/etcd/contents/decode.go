// SPDX-License-Identifier: Apache-2.0

package contents

import (
	"errors"
	"fmt"
	"sync"

	"k8s.io/apiextensions-apiserver/pkg/apis/apiextensions"
	apiextensionsinstall "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/install"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer/cbor"
	"k8s.io/apimachinery/pkg/runtime/serializer/protobuf"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	clientscheme "k8s.io/client-go/kubernetes/scheme"
)

// builtIn has the kinds that Kubernetes may store as protobuf.
var builtIn = sync.OnceValue(func() *runtime.Scheme {
	scheme := runtime.NewScheme()
	utilruntime.Must(clientscheme.AddToScheme(scheme))
	apiextensionsinstall.Install(scheme)
	return scheme
})

// IsBuiltIn reports whether an API group is one of Kubernetes itself.
func IsBuiltIn(group string) bool { return builtIn().IsGroupRegistered(group) }

// errUndecodable replaces the errors of the decoders, which may quote a Secret.
var errUndecodable = errors.New("its stored value is no Kubernetes object")

// decode converts a CRD, because Kubernetes stores it in a version that it no longer serves.
func decode(stored []byte) (*unstructured.Unstructured, error) {
	object, err := decodeAsStored(stored)
	if err != nil || object.GroupVersionKind().Group != apiextensions.GroupName {
		return object, err
	}
	internal, current := &apiextensions.CustomResourceDefinition{}, &apiextensionsv1.CustomResourceDefinition{}
	if err := errors.Join(builtIn().Convert(object, internal, nil), builtIn().Convert(internal, current, nil)); err != nil {
		return nil, err
	}
	kind := object.GetKind()
	object.Object, err = runtime.DefaultUnstructuredConverter.ToUnstructured(current)
	object.SetGroupVersionKind(apiextensionsv1.SchemeGroupVersion.WithKind(kind))
	return object, err
}

func decodeAsStored(stored []byte) (*unstructured.Unstructured, error) {
	object := &unstructured.Unstructured{}
	asProtobuf, asCBOR := protobuf.NewSerializer(builtIn(), builtIn()), cbor.NewSerializer(builtIn(), builtIn())
	if isProtobuf, _, _ := asProtobuf.RecognizesData(stored); isProtobuf {
		typed, kind, err := asProtobuf.Decode(stored, nil, nil)
		if runtime.IsNotRegisteredError(err) {
			return nil, fmt.Errorf("this version of Slipway does not know the kind %s of %s", kind.Kind, kind.GroupVersion())
		}
		if err == nil {
			object.Object, err = runtime.DefaultUnstructuredConverter.ToUnstructured(typed)
		}
		if err != nil {
			return nil, errUndecodable
		}
		object.SetGroupVersionKind(*kind)
		return object, nil
	}
	var decoder runtime.Decoder = unstructured.UnstructuredJSONScheme
	if isCBOR, _, _ := asCBOR.RecognizesData(stored); isCBOR {
		decoder = asCBOR
	}
	if _, _, err := decoder.Decode(stored, nil, object); err != nil {
		return nil, errUndecodable
	}
	return object, nil
}
