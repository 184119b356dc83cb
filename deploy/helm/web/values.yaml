image:
  repository: registry.example.com/shop
  tag: "1.43"

# See docs/ship/kubernetes.md.
lockstep:
  app: shop
  version: "{{ .Values.image.tag }}"
  image: "{{ .Values.image.repository }}:{{ .Values.image.tag }}"
  endpoints: shop:7400
  operatorSecret: lockstep-operator
  clientSecret: lockstep-client
