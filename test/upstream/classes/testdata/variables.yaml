# Variables with valid values. "defaults" are the possible defaults, if they differ from the values.
# A patch copies the variable to a field of its name; "reads" are further fields with their valueFrom.
- name: region
  schema: {type: string}
  values: [north, south, "", "007", "true", "a: b", "<&> ü", "line\nbreak"]
  reads:
    quoted: {template: "{{ .region | quote }}"}
    fallback: {template: '{{ .region | default "none" | toJson }}'}
- name: zone
  schema: {type: string, enum: [a, b, "1", "no"]}
  values: [a, b, "1", "no"]
  reads:
    plain: {template: "{{ .zone }}"}
    joined: {template: "{{ .builtin.cluster.name }}-{{ .zone }}"}
- name: cores
  schema: {type: integer, minimum: 0}
  values: [0, 2, 110, 1000000, 21474836480]
  reads:
    plain: {template: "{{ .cores }}"}
    text: {template: '"{{ .cores }}"'}
    quoted: {template: "{{ .cores | quote }}"}
    sum: {template: "{{ add .cores 1 }}"}
    json: {template: "{{ toJson .cores | quote }}"}
    present: {template: "{{ if .cores }}some{{ else }}none{{ end }}"}
    whole: {template: "{{ gt (int .cores) 1 }}"}
- name: ratio
  schema: {type: number}
  values: [0, 1, 0.5, -2.25, 1.0e+21, 0.0000001]
  reads:
    plain: {template: "{{ .ratio }}"}
    text: {template: '"{{ .ratio }}"'}
    product: {template: "{{ mulf .ratio 2 }}"}
- name: public
  schema: {type: boolean}
  values: [true, false]
  reads:
    choice: {template: '{{ ternary "open" "closed" .public }}'}
    negated: {template: "{{ not .public }}"}
- name: port
  schema: {x-kubernetes-int-or-string: true}
  values: [80, http, "80"]
  reads:
    json: {template: "{{ toJson .port }}"}
- name: servers
  schema: {type: array, items: {type: string}}
  values: [[], [a], [b, a, b]]
  reads:
    joined: {template: '{{ join "," .servers | quote }}'}
    length: {template: "{{ len .servers }}"}
    items: {template: "- first\n{{- range .servers }}\n- {{ . }}\n{{- end }}"}
    printed: {template: '"{{ .servers }}"'}
- name: tags
  schema: {type: object, additionalProperties: {type: string}}
  values: [{}, {b: "2", a: "1"}, {example.com/team: ""}]
  reads:
    pairs: {template: '"{{ range $k, $v := .tags }}{{ $k }}={{ $v }},{{ end }}"'}
    missing: {template: '"{{ .tags.other }}"'}
    indexed: {template: '{{ index .tags "a" | default "none" | quote }}'}
- name: machine
  schema:
    type: object
    properties:
      type: {type: string, default: small}
      spot: {type: boolean, default: false}
      volume: {type: object, default: {}, properties: {size: {type: integer, default: 20}, class: {type: string}}}
      network: {type: object, properties: {mtu: {type: integer, default: 1500}}}
  values: [{}, {type: large}, {volume: {class: fast}, network: {}}, {type: "", spot: true, volume: {size: 0}}]
  reads:
    type: {variable: machine.type}
    size: {variable: machine.volume.size}
    mtu: {template: '{{ if .machine.network }}{{ .machine.network.mtu }}{{ else }}none{{ end }}'}
    dug: {template: '{{ dig "volume" "class" "slow" .machine }}'}
- name: mounts
  schema: {type: array, minItems: 1, items: {type: object, required: [path], properties: {path: {type: string}, mode: {type: integer, default: 420}}}}
  values: [[{path: /a}], [{path: /b, mode: 384}, {path: /c}]]
  reads:
    first: {variable: "mounts[0]"}
    mode: {variable: "mounts[0].mode"}
- name: limits
  schema: {type: object, additionalProperties: {type: object, properties: {max: {type: integer, default: 10}}}}
  values: [{}, {cpu: {}}, {cpu: {max: 2}, memory: {}}]
- name: extra
  schema: {type: object, x-kubernetes-preserve-unknown-fields: true}
  values: [{a: [1, 2.5, x, {b: true}]}, {deep: {deeper: {value: 1}}}, {a: ""}]
  reads:
    json: {template: "{{ toJson .extra | quote }}"}
- name: range
  schema:
    type: object
    properties: {min: {type: integer, default: 1}, max: {type: integer, default: 9}}
    x-kubernetes-validations: [{rule: self.min <= self.max}]
  values: [{min: 1, max: 2}, {min: 3, max: 3}, {max: 4}]
  defaults: [{min: 1, max: 2}, {min: 3, max: 3}]
