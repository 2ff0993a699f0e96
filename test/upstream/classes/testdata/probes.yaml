# Edits that test one thing each, and may be mistakes. Fields:
#
#   class, cluster   values by JSON pointer; "-" appends, null removes
#   copy             the same for a copy of the target's template, to which the class then refers
#   schema, required a variable, which a patch copies to the target
#   value, override  [its value] in the Cluster, and for the first workers; [null] removes it
#   template, from   a patch with this valueFrom.template or valueFrom.variable
#   ops, enabledIf   a patch with these fields; selector changes its selector by JSON pointer
#   target           the template of patches and copies; the default is workerMachines
#   needs            pools, upgrade (no pools), managed (no machines in the control plane), or creation
#   then             the next edit
#
# $V is the name of the variable, $S /spec/template/spec. $WORKER and $POOL point to the first classes of workers;
# $CP, $MD and $MP to the control plane and the first workers of the Cluster.

# Values of variables
- {name: wrong type, schema: {type: string}, value: [1]}
- {name: number as text, schema: {type: integer}, value: ["1"]}
- {name: fraction as integer, schema: {type: integer}, value: [1.5]}
- {name: integer above float precision, schema: {type: integer}, value: [9007199254740993]}
- {name: integer above int32, schema: {type: integer, format: int32}, value: [4294967296]}
- {name: below minimum, schema: {type: integer, minimum: 1}, value: [0]}
- {name: at exclusive maximum, schema: {type: number, maximum: 5, exclusiveMaximum: true}, value: [5]}
- {name: outside enum, schema: {type: string, enum: [a]}, value: [b]}
- {name: enum of numbers, schema: {type: number, enum: [1, 2.5]}, value: [1]}
- {name: enum of objects, schema: {type: object, properties: {a: {type: integer}}, enum: [{a: 1}]}, value: [{a: 1}]}
- {name: against pattern, schema: {type: string, pattern: "^a+$"}, value: [ab]}
- {name: length in characters, schema: {type: string, maxLength: 2}, value: [üü]}
- {name: too short, schema: {type: string, minLength: 1}, value: [""]}
- {name: format ipv4, schema: {type: string, format: ipv4}, value: [10.0.0.1], then: {value: [10.0.0]}}
- {name: format cidr, schema: {type: string, format: cidr}, value: [10.0.0.0/33]}
- {name: format date-time, schema: {type: string, format: date-time}, value: [yesterday]}
- {name: unknown format, schema: {type: string, format: color}, value: [red]}
- {name: repeated items, schema: {type: array, uniqueItems: true, items: {type: string}}, value: [[a, a]]}
- {name: too many items, schema: {type: array, maxItems: 1, items: {type: string}}, value: [[a, b]]}
- {name: too few properties, schema: {type: object, minProperties: 1, additionalProperties: {type: string}}, value: [{}]}
- {name: unknown property, schema: {type: object, properties: {a: {type: string}}}, value: [{b: x}]}
- {name: unknown property in an item, schema: {type: array, items: {type: object, properties: {a: {type: string}}}}, value: [[{b: x}]]}
- {name: object without properties, schema: {type: object}, value: [{b: x}]}
- {name: missing property, schema: {type: object, required: [a], properties: {a: {type: string}}}, value: [{}]}
- {name: required property with default, schema: {type: object, required: [a], properties: {a: {type: string, default: x}}}, value: [{}]}
- {name: null property, schema: {type: object, properties: {a: {type: string}, b: {type: string}}}, value: [{a: null, b: x}]}
- {name: null property with default, schema: {type: object, properties: {a: {type: string, default: x}}}, value: [{a: null}]}
- {name: null item, schema: {type: array, items: {type: string}}, value: [[a, null]]}
- {name: null value, schema: {type: string, default: x}, cluster: {/spec/topology/variables/-: {name: $V, value: null}}}
- {name: any value, schema: {x-kubernetes-preserve-unknown-fields: true}, value: [[1, a]]}
- {name: boolean as int-or-string, schema: {x-kubernetes-int-or-string: true}, value: [true]}
- name: oneOf
  schema: {type: object, properties: {a: {type: string}, b: {type: string}}, oneOf: [{required: [a]}, {required: [b]}]}
  value: [{a: x}]
  then: {value: [{a: x, b: x}]}
- {name: anyOf, schema: {type: string, anyOf: [{format: ipv4}, {format: ipv6}]}, value: ["::1"], then: {value: [host]}}
- {name: allOf and not, schema: {type: integer, allOf: [{minimum: 1}], not: {enum: [3]}}, value: [2], then: {value: [3]}}
- {name: rule, schema: {type: integer, x-kubernetes-validations: [{rule: self % 2 == 0}]}, value: [2], then: {value: [3]}}
- {name: rule on a number, schema: {type: number, x-kubernetes-validations: [{rule: self > 0.5}]}, value: [1]}
- {name: rule with library, schema: {type: string, maxLength: 20, x-kubernetes-validations: [{rule: isQuantity(self)}]}, value: [1Gi], then: {value: [much]}}
- {name: rule with oldSelf, schema: {type: string, maxLength: 9, x-kubernetes-validations: [{rule: self == oldSelf}]}, value: [a], then: {value: [b]}}
- {name: undefined variable, value: [1]}
- {name: undefined override, override: [1]}
- {name: invalid override, schema: {type: string}, value: [a], override: [1]}
- {name: override without value, schema: {type: string}, override: [a]}
- {name: override with nested default, schema: {type: object, properties: {a: {type: string, default: x}, b: {type: string}}}, value: [{a: z}], override: [{b: c}]}
- {name: override of the control plane, target: controlPlane, schema: {type: string, default: a}, cluster: {$CP/variables/overrides/-: {name: $V, value: b}}}
- {name: override of a pool, needs: pools, target: poolBootstrap, schema: {type: string, default: a}, cluster: {$MP/variables/overrides/-: {name: $V, value: b}}}
- {name: value for builtin, cluster: {/spec/topology/variables/-: {name: builtin, value: {}}}}
- {name: required without value, schema: {type: string}, required: true}
- {name: required with only an override, schema: {type: string}, override: [a], then: {schema: {type: string}, required: true}}
- {name: required with default, schema: {type: string, default: a}, required: true}

# Defaults and schemas
- {name: changed default, schema: {type: string, default: north}, then: {schema: {type: string, default: south}}}
- {name: removed default, schema: {type: string, default: north}, then: {schema: {type: string}}}
- {name: later default, schema: {type: string}, then: {schema: {type: string, default: north}}}
- {name: removed value with default, schema: {type: string, default: north}, value: [south], then: {value: [null]}}
- name: changed nested default
  schema: {type: object, properties: {a: {type: integer, default: 1}}}
  value: [{}]
  then: {schema: {type: object, properties: {a: {type: integer, default: 2}, b: {type: integer, default: 3}}}}
- name: changed nested default of an override
  schema: {type: object, properties: {a: {type: integer, default: 1}}}
  override: [{}]
  then: {schema: {type: object, properties: {a: {type: integer, default: 2}}}}
- {name: nested default without parent, schema: {type: object, properties: {a: {type: integer, default: 1}}}}
- {name: stricter schema, schema: {type: integer}, value: [5], then: {schema: {type: integer, maximum: 3}}}
- {name: default outside a stricter schema, schema: {type: integer, default: 5}, then: {schema: {type: integer, maximum: 3, default: 1}}}
- {name: invalid default, schema: {type: integer, default: a}}
- {name: invalid nested default, schema: {type: object, properties: {a: {type: integer, minimum: 2, default: 1}}}}
- {name: default with unknown property, schema: {type: object, properties: {a: {type: integer}}, default: {b: 1}}}
- {name: default against rule, schema: {type: integer, default: 1, x-kubernetes-validations: [{rule: self > 1}]}}
- {name: invalid example, schema: {type: integer, example: a}}
- {name: invalid enum, schema: {type: integer, enum: [a]}}
- {name: invalid pattern, schema: {type: string, pattern: "("}}
- {name: schema without type, schema: {description: anything}}
- {name: property without type, schema: {type: object, properties: {a: {description: anything}}}}
- {name: misspelled type, schema: {type: object, properties: {a: {type: int}}}}
- {name: misspelled keyword, schema: {type: object, properties: {a: {type: string, maxLenght: 1}}}, value: [{a: long}]}
- {name: array without items, schema: {type: array}}
- {name: properties and additionalProperties, schema: {type: object, properties: {a: {type: string}}, additionalProperties: {type: string}}}
- {name: additionalProperties true, schema: {type: object, additionalProperties: true}, value: [{a: 1}]}
- {name: type in oneOf, schema: {type: string, oneOf: [{type: string}]}}
- {name: int-or-string with anyOf, schema: {x-kubernetes-int-or-string: true, anyOf: [{type: integer}, {type: string}]}, value: [1]}
- {name: rule that does not compile, schema: {type: string, x-kubernetes-validations: [{rule: self.missing > 1}]}}
- {name: expensive rule, schema: {type: array, items: {type: string}, x-kubernetes-validations: [{rule: "self.all(a, self.all(b, a.contains(b)))"}]}}
- {name: invalid messageExpression, schema: {type: string, x-kubernetes-validations: [{rule: "true", messageExpression: "1"}]}}
- {name: invalid fieldPath, schema: {type: object, properties: {a: {type: string}}, x-kubernetes-validations: [{rule: "true", fieldPath: .b}]}}
- {name: invalid label of a variable, schema: {type: string, x-metadata: {labels: {"a b": c}}}}
- {name: variable named builtin, class: {/spec/variables/-: {name: builtin, required: false, schema: {openAPIV3Schema: {type: string}}}}}
- {name: variable with a dot, class: {/spec/variables/-: {name: a.b, required: false, schema: {openAPIV3Schema: {type: string}}}}}
- {name: variable with a dash, class: {/spec/variables/-: {name: a-b, required: false, schema: {openAPIV3Schema: {type: string, default: x}}}}, from: a-b}

# Templates
- {name: integer compared with a float, schema: {type: integer, default: 2}, template: "{{ gt .$V 0.0 }}"}
- {name: integer compared with an integer, schema: {type: integer, default: 2}, template: "{{ gt .$V 0 }}"}
- {name: integer equal to a float, schema: {type: integer, default: 2}, template: "{{ eq .$V 2.0 }}"}
- {name: number compared with a float, schema: {type: number, default: 2}, template: "{{ lt .$V 2.5 }}"}
- {name: type of an integer, schema: {type: integer, default: 2}, template: '{{ kindOf .$V }} {{ typeIs "float64" .$V }}'}
- {name: integer printed with d, schema: {type: integer, default: 2}, template: '{{ printf "%d" .$V | quote }}'}
- {name: integer printed with f, schema: {type: integer, default: 2}, template: '{{ printf "%.0f" .$V | quote }}'}
- {name: integer as an argument, schema: {type: integer, default: 2}, template: '{{ repeat .$V "a" }}'}
- {name: integer in a list, schema: {type: array, items: {type: integer}, default: [1, 2]}, template: '[{{ has 1 .$V }}, {{ has 1.0 .$V }}]'}
- {name: large integer in a template, schema: {type: integer, default: 9007199254740993}, template: "{{ int64 .$V }}"}
- {name: large integer in an integer field, schema: {type: integer, default: 2000000}, ops: [{op: add, path: $S/count, valueFrom: {template: "{{ .$V }}"}}]}
- {name: builtin replicas compared, cluster: {$MD/replicas: 2}, then: {template: "{{ gt .builtin.machineDeployment.replicas 1.0 }}"}}
- {name: empty template, template: "{{ if false }}a{{ end }}"}
- {name: empty template for a string, ops: [{op: add, path: $S/text, valueFrom: {template: "{{ if false }}a{{ end }}"}}]}
- {name: empty template for a default, ops: [{op: add, path: $S/tier, valueFrom: {template: "{{ if false }}a{{ end }}"}}]}
- {name: empty template for a list, ops: [{op: add, path: $S/files, valueFrom: {template: "{{ range list }}- a{{ end }}"}}]}
- {name: empty template for an item, ops: [{op: add, path: $S/list/-, valueFrom: {template: "{{ if false }}a{{ end }}"}}]}
- {name: empty template in the control plane, target: controlPlane, ops: [{op: replace, path: $S/text, valueFrom: {template: " "}}]}
- {name: null in a template, template: "{a: null, b: 1}"}
- {name: missing variable in a template, template: "{{ .missing }}"}
- {name: field of a missing variable, template: "{{ .missing.field }}"}
- {name: missing variable as an argument, template: "{{ upper .missing }}"}
- {name: range over a missing variable, template: "[{{ range .missing }}a{{ end }}]"}
- {name: missing part of builtin, template: "{{ .builtin.controlPlane.version }}"}
- {name: scalars of YAML, template: "[yes, No, on, ~, 010, 0o10, 1_000, 1e3, 1.0, 1.10, .5, 2001-01-01, 12:30, '1']"}
- {name: keys of YAML, template: "{1: a, true: b, 1.5: c}"}
- {name: repeated key, template: "a: 1\na: 2"}
- {name: two documents, template: "a: 1\n---\nb: 2"}
- {name: anchors, template: "a: &x {b: 1}\nc: {<<: *x, d: 2}"}
- {name: only a comment, template: "# nothing"}
- {name: invalid YAML, template: "a: b: c"}
- {name: infinity, template: ".inf"}
- {name: unparsable template, template: "{{ if }}"}
- {name: unparsable template that is disabled, template: "{{ .a", enabledIf: "false"}
- {name: unknown function, template: "{{ toYaml 1 }}"}
- {name: defined template, template: '{{ define "a" }}x{{ . }}{{ end }}{{ template "a" 1 }}'}
- {name: loop with break, template: "{{ range $i := 5 }}{{ if eq $i 3 }}{{ break }}{{ end }}a{{ end }}"}
- {name: changed variable, template: '{{ $_ := set .builtin.cluster "name" "other" }}{{ .builtin.cluster.name }}', then: {from: builtin.cluster.name}}
- {name: division by zero, template: "{{ div 1 0 }}"}
- {name: negative repeat, template: '{{ repeat -1 "a" | quote }}'}
- {name: negative indent, template: '{{ indent -1 "a" }}'}
- {name: invalid expression, template: '{{ regexReplaceAll "(" "a" "b" }}'}
- {name: invalid version constraint, template: '{{ semverCompare "new" "1.0.0" }}'}
- {name: function fail, template: '{{ fail "no" }}'}
- {name: function now, template: "{{ now | typeOf | quote }}"}
- {name: function env, template: '{{ env "UNSET" | quote }}'}
- {name: function randAlpha, template: "{{ randAlpha 1 | len }}"}
- {name: function hello, template: "{{ hello }}"}
- {name: function wrap, template: '{{ wrap 5 "aaa bbb ccc" | quote }}'}
- {name: function wrapWith, template: '{{ wrapWith 5 "|" "aaa bbb cccccccc" | quote }}'}
- {name: function toDate, template: '{{ (toDate "2006-01-02" "2020-03-04").Year }}'}
- {name: function mustToDate, template: '{{ (mustToDate "2006-01-02" "2020-03-04").Day }}'}
- {name: function unixEpoch, template: '{{ toDate "2006-01-02T15:04:05Z07:00" "2020-03-04T00:00:00Z" | unixEpoch }}'}
- {name: function mustDateModify, template: '{{ (toDate "2006-01-02" "2020-03-04" | mustDateModify "48h").Day }}'}
- {name: function must_date_modify, template: '{{ (toDate "2006-01-02" "2020-03-04" | must_date_modify "48h").Day }}'}
- {name: function durationRound, template: '{{ durationRound "2h10m" }}'}
- {name: function derivePassword, template: '{{ if false }}{{ derivePassword 1 "long" "a" "b" "example.com" }}{{ end }}a'}
- {name: function decryptAES, template: '{{ decryptAES "key" "" | quote }}'}
- {name: function buildCustomCert, template: '{{ if false }}{{ buildCustomCert "a" "b" }}{{ end }}a'}
# The results of these functions change with each call, so that upstream would replace machines without end.
- {name: function ago, template: "{{ if false }}{{ ago 0 }}{{ end }}a"}
- {name: function shuffle, template: '{{ shuffle "aaa" }}'}
- {name: function randInt, template: "{{ randInt 1 2 }}"}
- {name: function bcrypt, template: '{{ if false }}{{ bcrypt "a" }}{{ end }}a'}
- {name: function htpasswd, template: '{{ if false }}{{ htpasswd "a" "b" }}{{ end }}a'}
- {name: function encryptAES, template: '{{ encryptAES "key" "a" | len }}'}
- {name: function genPrivateKey, template: '{{ genPrivateKey "ed25519" | len }}'}
- {name: function genCA, template: "{{ if false }}{{ genCA }}{{ end }}a"}
- {name: function genCAWithKey, template: "{{ if false }}{{ genCAWithKey }}{{ end }}a"}
- {name: function genSelfSignedCert, template: "{{ if false }}{{ genSelfSignedCert }}{{ end }}a"}
- {name: function genSelfSignedCertWithKey, template: "{{ if false }}{{ genSelfSignedCertWithKey }}{{ end }}a"}
- {name: function genSignedCert, template: "{{ if false }}{{ genSignedCert }}{{ end }}a"}
- {name: function genSignedCertWithKey, template: "{{ if false }}{{ genSignedCertWithKey }}{{ end }}a"}

# enabledIf
- {name: enabledIf with spaces, enabledIf: " true\n"}
- {name: enabledIf yes, enabledIf: "yes"}
- {name: enabledIf True, enabledIf: "True"}
- {name: enabledIf quoted, enabledIf: '"true"'}
- {name: enabledIf 1, enabledIf: "1"}
- {name: enabledIf with a missing variable, enabledIf: "{{ .missing }}"}
- {name: enabledIf with invalid YAML, enabledIf: "a: b: c"}
- {name: unparsable enabledIf, enabledIf: "{{ if }}"}
- {name: failing enabledIf, enabledIf: '{{ fail "no" }}'}
- {name: failing enabledIf of unused workers, enabledIf: '{{ fail "no" }}', selector: {/matchResources/machineDeploymentClass/names: [gpu-worker]}}
- {name: enabledIf with an override, schema: {type: boolean, default: false}, enabledIf: "{{ .$V }}", override: [true]}
- {name: enabledIf with builtin of workers, enabledIf: '{{ eq .builtin.machineDeployment.topologyName "a" }}'}

# valueFrom.variable
- {name: from an undefined variable, from: missing}
- {name: from an undefined variable that is disabled, from: missing, enabledIf: "false"}
- {name: from a variable without value, schema: {type: string}, from: $V}
- {name: from a missing field, schema: {type: object, default: {}, properties: {a: {type: string}}}, from: $V.a}
- {name: from a field of a string, schema: {type: string, default: a}, from: $V.a}
- {name: from an index out of range, schema: {type: array, default: [a], items: {type: string}}, from: "$V[1]"}
- {name: from a negative index, schema: {type: array, default: [a], items: {type: string}}, from: "$V[-1]"}
- {name: from two indexes, schema: {type: array, default: [[a]], items: {type: array, items: {type: string}}}, from: "$V[0][0]"}
- {name: from an unknown builtin, from: builtin.cluster.color}
- {name: from an unknown builtin that is disabled, from: builtin.cluster.color, enabledIf: "false"}
- {name: from builtin classRef, from: builtin.cluster.topology.classRef}
- {name: from one label, from: builtin.machineDeployment.metadata.labels.shared, enabledIf: "false"}
- {name: from one network, cluster: {/spec/clusterNetwork/pods/cidrBlocks: [10.0.0.0/8]}, then: {from: "builtin.cluster.network.pods[0]"}}
- {name: from a missing network, cluster: {/spec/clusterNetwork: null}, then: {from: builtin.cluster.network}}
- {name: from missing annotations, cluster: {/metadata/annotations: null}, then: {from: builtin.cluster.metadata.annotations}}
- {name: from missing replicas, cluster: {$MD/replicas: null}, then: {from: builtin.machineDeployment.replicas}}
- {name: from builtin of another part, from: builtin.controlPlane.version}

# Operations
- {name: add spec, copy: {$S: null, /spec/template/metadata/labels/a: b}, ops: [{op: add, path: $S, value: {text: whole}}]}
- {name: replace the whole spec, target: infrastructure, ops: [{op: add, path: /spec, value: {template: {spec: {text: whole}}}}]}
- {name: remove spec, target: infrastructure, ops: [{op: remove, path: $S}]}
- {name: path outside spec, ops: [{op: add, path: /metadata/labels, value: {a: b}}]}
- {name: path that begins with spec, ops: [{op: add, path: /special, value: 1}]}
- {name: path beside template, target: infrastructure, ops: [{op: add, path: /spec/other, value: 1}]}
- {name: path without slash, ops: [{op: add, path: spec/template/spec/a, value: 1}]}
- {name: add below a missing parent, ops: [{op: add, path: $S/missing/a, value: 1}]}
- {name: append to a missing list, ops: [{op: add, path: $S/missing/-, value: 1}]}
- {name: replace a missing field, ops: [{op: replace, path: $S/missing, value: 1}]}
- {name: remove a missing field, ops: [{op: remove, path: $S/missing}]}
- {name: add at index 1, ops: [{op: add, path: $S/list/1, value: x}]}
- {name: add at index -1, ops: [{op: add, path: $S/list/-1, value: x}]}
- {name: replace at an index, ops: [{op: replace, path: $S/list/0, value: x}]}
- {name: remove at an index, ops: [{op: remove, path: $S/list/0}]}
- {name: replace below an index, ops: [{op: replace, path: $S/ports/0/port, value: 1}]}
- {name: add below an index, ops: [{op: add, path: $S/ports/0/port, value: 1}]}
- {name: number as a key, ops: [{op: add, path: $S/nested/8080, value: x}]}
- {name: operation copy, ops: [{op: copy, path: $S/a, value: 1}]}
- {name: add without value, ops: [{op: add, path: $S/a}]}
- {name: add null, ops: [{op: add, path: $S/text, value: null}]}
- {name: remove with value, ops: [{op: remove, path: $S/count, value: 1}]}
- {name: remove with valueFrom, ops: [{op: remove, path: $S/count, valueFrom: {variable: missing}}]}
- {name: value and valueFrom, ops: [{op: add, path: $S/a, value: 1, valueFrom: {template: "2"}}]}
- {name: template and variable, ops: [{op: add, path: $S/a, valueFrom: {template: "2", variable: builtin.cluster.name}}]}
- {name: empty valueFrom, ops: [{op: add, path: $S/a, valueFrom: {}}]}
- {name: empty list, ops: [{op: add, path: $S/$V, value: []}]}
- {name: empty object, ops: [{op: add, path: $S/$V, value: {}}]}
- {name: nested empty values, target: infrastructure, ops: [{op: add, path: $S/$V, value: {a: {}, b: [], c: [{}], d: {e: {}}}}]}
- {name: empty list with minItems, ops: [{op: add, path: $S/files, value: []}]}
- {name: empty object with minProperties, target: controlPlane, ops: [{op: add, path: $S/disk, value: {}}]}
- {name: value that the provider refuses, ops: [{op: add, path: $S/count, value: many}]}
- {name: patch of the version, target: controlPlane, ops: [{op: add, path: $S/version, value: v1.20.0}, {op: add, path: $S/replicas, value: 7}]}
- name: patch of the machine template
  target: controlPlane
  ops: [{op: add, path: $S/machineTemplate, value: {metadata: {labels: {patched: label}}, nodeDrainTimeout: 7s, spec: {deletion: {nodeDrainTimeoutSeconds: 7}}, other: 1}}]
- name: patch of reserved labels
  target: infrastructure
  ops: [{op: add, path: /spec/template/metadata, value: {labels: {cluster.x-k8s.io/cluster-name: other}, annotations: {cluster.x-k8s.io/cloned-from-name: other}}}]
- {name: patch of a pool, needs: pools, target: poolMachines, ops: [{op: add, path: $S/text, value: changed}]}
- {name: patch without definitions, class: {/spec/patches/-: {name: nothing}}}
- {name: patch named inline, enabledIf: "true", class: {/spec/patches/0/name: inline}}
- {name: repeated patch name, enabledIf: "true", then: {class: {/spec/patches/-: {name: $V, external: {generatePatchesExtension: a.b}}}}}
- {name: external patch with variables only, class: {/spec/patches/-: {name: external, external: {discoverVariablesExtension: a.b}}}}

# Selectors
- {name: selector for an unknown class, selector: {/matchResources/machineDeploymentClass/names: [unknown]}}
- {name: selector with one unknown class, selector: {/matchResources/machineDeploymentClass/names: [worker, unknown]}}
- {name: selector with a star inside, selector: {/matchResources/machineDeploymentClass/names: ["w*r"]}}
- {name: selector with two stars, selector: {/matchResources/machineDeploymentClass/names: ["*work*"]}}
- {name: selector with a prefix, selector: {/matchResources/machineDeploymentClass/names: ["work*"]}}
- {name: selector for another kind, selector: {/kind: OtherTemplate}}
- {name: selector for another version, selector: {/apiVersion: infrastructure.cluster.x-k8s.io/v1alpha4}}
- {name: selector for another group, selector: {/apiVersion: example.com/v1beta2}}
- {name: selector that is switched off, selector: {/matchResources: {controlPlane: false}}}
- {name: selector without names, selector: {/matchResources: {machineDeploymentClass: {}}}}
- {name: selector for two parts, selector: {/matchResources/controlPlane: true}}
- {name: selector with a part of another kind, selector: {/matchResources/infrastructureCluster: true}}
- {name: selector for all pools, target: workerBootstrap, selector: {/matchResources/machinePoolClass/names: ["*"]}}

# Versions
- {name: new version without v, needs: creation, cluster: {/spec/topology/version: 1.33.2}}
- {name: new version without patch, needs: creation, cluster: {/spec/topology/version: v1.33}}
- {name: new version with build, needs: creation, cluster: {/spec/topology/version: v1.33.2+rke2r1}}
- {name: new version with suffix, needs: creation, cluster: {/spec/topology/version: v1.33.2-eks-1-33-5}}
- {name: new version with a leading zero, needs: creation, cluster: {/spec/topology/version: v1.33.02}}
- {name: new version with capital V, needs: creation, cluster: {/spec/topology/version: V1.33.2}}
- {name: new version with a space, needs: creation, cluster: {/spec/topology/version: "v1.33.2 "}}
- {name: new version latest, needs: creation, cluster: {/spec/topology/version: latest}}
- {name: new version outside the list, needs: creation, class: {/spec/kubernetesVersions: [v1.33.1, v1.34.0]}}
- {name: upgrade without v, needs: upgrade, cluster: {/spec/topology/version: 1.34.8}}
- {name: upgrade without patch, needs: upgrade, cluster: {/spec/topology/version: v1.34}}
- {name: upgrade to a candidate, needs: upgrade, cluster: {/spec/topology/version: v1.34.1-rc.1}, then: {cluster: {/spec/topology/version: v1.34.1}}}
- {name: back to a candidate, needs: upgrade, cluster: {/spec/topology/version: v1.34.1}, then: {cluster: {/spec/topology/version: v1.34.1-rc.1}}}
- {name: later build, needs: upgrade, cluster: {/spec/topology/version: v1.34.1+rke2r1}, then: {cluster: {/spec/topology/version: v1.34.1+rke2r2}}}
- {name: earlier build, needs: upgrade, cluster: {/spec/topology/version: v1.34.1+build.2}, then: {cluster: {/spec/topology/version: v1.34.1+build.1}}}
- {name: downgrade, needs: upgrade, cluster: {/spec/topology/version: v1.33.1}}
- {name: skipped minor, needs: upgrade, cluster: {/spec/topology/version: v1.36.0}}
- {name: next major, needs: upgrade, cluster: {/spec/topology/version: v2.0.0}}
- name: upgrade through the list
  needs: upgrade
  class: {/spec/kubernetesVersions: [v1.33.2, v1.33.10, v1.34.0, v1.34.3, v1.35.1]}
  cluster: {/spec/topology/version: v1.35.1}
- name: upgrade outside the list
  needs: upgrade
  class: {/spec/kubernetesVersions: [v1.33.2, v1.33.10, v1.34.0]}
  cluster: {/spec/topology/version: v1.34.5}
- {name: list without the running version, class: {/spec/kubernetesVersions: [v1.35.0]}}
- {name: list with a gap, class: {/spec/kubernetesVersions: [v1.33.2, v1.33.10, v1.34.0, v1.36.0]}}
- {name: list out of order, class: {/spec/kubernetesVersions: [v1.34.0, v1.33.10, v1.33.2]}}
- {name: list with an invalid version, class: {/spec/kubernetesVersions: [v1.33.2, v1.33.10, v1.34.0, next]}}
- {name: list without v, class: {/spec/kubernetesVersions: [v1.33.2, v1.33.10, v1.34.0, 1.35.0]}}
- name: deferred upgrade
  needs: upgrade
  cluster: {$MD/metadata/annotations: {topology.cluster.x-k8s.io/defer-upgrade: ""}, /spec/topology/version: v1.34.5}
  then: {cluster: {$MD/metadata/annotations: null}}
- name: changes during a held upgrade
  needs: upgrade
  cluster: {$MD/metadata/annotations: {topology.cluster.x-k8s.io/hold-upgrade-sequence: ""}, /spec/topology/version: v1.34.5}
  then: {cluster: {$MD/replicas: 9, $MD/failureDomain: zone-c}}
- {name: concurrency zero, cluster: {/metadata/annotations/topology.cluster.x-k8s.io~1upgrade-concurrency: "0"}}
- {name: concurrency as a word, cluster: {/metadata/annotations/topology.cluster.x-k8s.io~1upgrade-concurrency: all}}

# Health checks
- {name: health check enabled without definition, class: {$WORKER/healthCheck: null}, cluster: {$MD/healthCheck: {enabled: true}}}
- {name: health check of the control plane enabled without definition, class: {/spec/controlPlane/healthCheck: null}, cluster: {$CP/healthCheck: {enabled: true}}}
- name: health check removed while enabled
  class: {$WORKER/healthCheck: {checks: {nodeStartupTimeoutSeconds: 60}}}
  cluster: {$MD/healthCheck: {enabled: true}}
  then: {class: {$WORKER/healthCheck: null}}
- name: checks of the Cluster with maxInFlight of the class
  class: {$WORKER/healthCheck: {checks: {nodeStartupTimeoutSeconds: 60}, remediation: {maxInFlight: 2, triggerIf: {unhealthyLessThanOrEqualTo: 3}}}}
  cluster: {$MD/healthCheck: {checks: {nodeStartupTimeoutSeconds: 90}}}
- name: maxInFlight of the Cluster with checks of the class
  class: {$WORKER/healthCheck: {checks: {nodeStartupTimeoutSeconds: 60}}}
  cluster: {$MD/healthCheck: {remediation: {maxInFlight: 2}}}
- {name: only maxInFlight, class: {$WORKER/healthCheck: {remediation: {maxInFlight: 2}}}, cluster: {$MD/healthCheck: {enabled: true}}}
- {name: short startup timeout, class: {$WORKER/healthCheck/checks/nodeStartupTimeoutSeconds: 10}}
- {name: short startup timeout in the Cluster, cluster: {$CP/healthCheck/checks/nodeStartupTimeoutSeconds: 29}}
- {name: invalid threshold, class: {$WORKER/healthCheck/remediation/triggerIf: {unhealthyLessThanOrEqualTo: many}}}
- {name: invalid maxInFlight, cluster: {$MD/healthCheck/remediation/maxInFlight: "2"}}
- {name: reversed range, cluster: {$MD/healthCheck/remediation/triggerIf: {unhealthyInRange: "[3-1]"}}}
- {name: health check without machines, needs: managed, class: {/spec/controlPlane/healthCheck/checks/nodeStartupTimeoutSeconds: 60}}
- {name: health check of the Cluster without machines, needs: managed, cluster: {$CP/healthCheck/checks/nodeStartupTimeoutSeconds: 60}}

# Settings of machines
- name: settings without machines
  needs: managed
  cluster: {$CP/replicas: 3, $CP/deletion/nodeDrainTimeoutSeconds: 5, $CP/readinessGates: [{conditionType: Checked}]}
- {name: reserved taint, class: {$WORKER/taints: [{key: node.kubernetes.io/not-ready, effect: NoSchedule, propagation: Always}]}}
- {name: reserved taint in the Cluster, cluster: {$CP/taints: [{key: node.cluster.x-k8s.io/uninitialized, effect: NoSchedule, propagation: Always}]}}
- {name: control plane taint on workers, cluster: {$MD/taints: [{key: node-role.kubernetes.io/control-plane, effect: NoSchedule, propagation: Always}]}}
- {name: taints of a pool, needs: pools, cluster: {$MP/taints: [{key: a, effect: NoSchedule, propagation: Always}]}}
- {name: empty taints, class: {$WORKER/taints: [{key: a, effect: NoSchedule, propagation: Always}]}, cluster: {$MD/taints: []}}
- {name: empty readiness gates, class: {$WORKER/readinessGates: [{conditionType: Checked}]}, cluster: {$MD/readinessGates: []}}
- {name: empty failure domains, needs: pools, class: {$POOL/failureDomains: [zone-a]}, cluster: {$MP/failureDomains: []}}
- {name: no surge and no unavailable, cluster: {$MD/rollout/strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 0, maxUnavailable: 0}}}}
- {name: invalid surge, class: {$WORKER/rollout/strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: some}}}}
- {name: negative replicas, cluster: {$MD/replicas: -1}}
- {name: replicas left to others, cluster: {$MD/replicas: 4, $CP/replicas: 3}, then: {cluster: {$MD/replicas: null, $CP/replicas: null}}}
- name: autoscaler with replicas
  cluster: {$MD/replicas: 2, $MD/metadata/annotations: {cluster.x-k8s.io/cluster-api-autoscaler-node-group-min-size: "1"}}
- name: autoscaler of the class with replicas
  cluster: {$MD/replicas: 2}
  then: {class: {$WORKER/metadata/annotations: {cluster.x-k8s.io/cluster-api-autoscaler-node-group-max-size: "5"}}}
- name: new workers for the autoscaler
  cluster:
    /spec/topology/workers/machineDeployments/-:
      class: worker
      name: scaled
      metadata: {annotations: {cluster.x-k8s.io/cluster-api-autoscaler-node-group-min-size: "3", cluster.x-k8s.io/cluster-api-autoscaler-node-group-max-size: "5"}}
- {name: invalid label, cluster: {$MD/metadata/labels: {a: "b c"}}}
- {name: invalid label of unused workers, class: {/spec/workers/machineDeployments/1/metadata/labels: {"a b": c}}}
- {name: invalid annotation, class: {/spec/controlPlane/metadata/annotations: {"a b": c}}}
- {name: reserved label, cluster: {$MD/metadata/labels: {cluster.x-k8s.io/cluster-name: other, topology.cluster.x-k8s.io/deployment-name: other}}}
- {name: invalid network, cluster: {/spec/clusterNetwork/pods/cidrBlocks: [10.0.0.0]}}
- {name: machine metadata in the template, target: controlPlane, copy: {$S/machineTemplate/metadata: {labels: {inner: label, shared: inner}, annotations: {inner: note}}}}
- {name: version in the template, target: controlPlane, copy: {$S/version: v1.20.0, $S/replicas: 5}}
- {name: timeouts in the template, target: controlPlane, copy: {$S/machineTemplate: {nodeDrainTimeout: 7s, spec: {deletion: {nodeDrainTimeoutSeconds: 7}}}}}
- {name: empty values in the template, copy: {$S/emptyObject: {}, $S/emptyList: []}}
- {name: empty template spec, target: infrastructure, class: {/spec/patches: null}, copy: {$S: {}}}

# Names and references
- {name: long name, needs: creation, cluster: {/metadata/name: a-cluster-with-a-name-that-is-as-long-as-a-label-allows-012345}}
- {name: name above 63 characters, needs: creation, cluster: {/metadata/name: a-cluster-with-a-name-that-is-longer-than-a-label-allows-0123456789}}
- {name: name with a dot, needs: creation, cluster: {/metadata/name: one.example}}
- {name: naming with functions, needs: creation, class: {/spec/controlPlane/naming/template: '{{ .cluster.name | trimSuffix "e" | upper | lower }}-cp'}}
- {name: long naming, needs: creation, class: {$WORKER/naming/template: "{{ .cluster.name }}-workers-with-a-name-that-is-longer-than-a-label-allows-{{ .machineDeployment.topologyName }}"}}
- {name: unparsable naming, class: {/spec/controlPlane/naming/template: "{{ .cluster.name"}}
- {name: naming with an unknown field, class: {$WORKER/naming/template: "{{ .cluster.namespace }}-{{ .random }}"}}
- {name: naming with capitals, class: {/spec/infrastructure/naming/template: "Net-{{ .random }}"}}
- {name: workers with capitals, cluster: {/spec/topology/workers/machineDeployments/-: {class: worker, name: Big_ones}}}
- {name: workers with a space, cluster: {/spec/topology/workers/machineDeployments/-: {class: worker, name: a b}}}
- {name: workers with a long name, cluster: {/spec/topology/workers/machineDeployments/-: {class: worker, name: workers-with-a-name-that-is-as-long-as-a-label-allows-012345678}}}
- {name: repeated workers, cluster: {/spec/topology/workers/machineDeployments/-: {class: worker, name: a}}}
- {name: pool named as other workers, needs: pools, cluster: {/spec/topology/workers/machinePools/-: {class: pool, name: a}}}
- {name: removed pool, needs: pools, cluster: {/spec/topology/workers/machinePools: null}}
- {name: renamed workers, cluster: {$MD/name: renamed}}
- {name: other class of workers, cluster: {$MD/class: gpu-worker}}
- {name: unknown class of workers, cluster: {$MD/class: unknown}}
- {name: unknown class of a pool, needs: pools, cluster: {$MP/class: worker}}
- {name: removed class of workers, class: {/spec/patches: null, $WORKER/class: renamed}}
- {name: unknown class, cluster: {/spec/topology/classRef/name: unknown}}
- {name: removed topology, cluster: {/spec/topology: null}}
- {name: missing template, class: {$WORKER/bootstrap/templateRef/name: missing}}
- {name: missing template of unused workers, class: {/spec/workers/machineDeployments/1/bootstrap/templateRef/name: missing}}
- {name: kind without Template, class: {/spec/patches: null, /spec/workers/machineDeployments/1/bootstrap/templateRef/kind: NewConfig}}
- {name: other kind of infrastructure, target: infrastructure, class: {/spec/patches: null}, copy: {/kind: OldClusterTemplate, /apiVersion: infrastructure.cluster.x-k8s.io/v1beta1}}
- {name: other kind of machines, class: {/spec/patches: null}, copy: {/kind: OldMachineTemplate, /apiVersion: infrastructure.cluster.x-k8s.io/v1beta1}}
- {name: other kind of bootstrap, target: workerBootstrap, class: {/spec/patches: null}, copy: {/kind: OldConfigTemplate, /apiVersion: bootstrap.cluster.x-k8s.io/v1beta1}}
- {name: removed machines of the control plane, class: {/spec/patches: null, /spec/controlPlane/healthCheck: null, /spec/controlPlane/machineInfrastructure: null}}
