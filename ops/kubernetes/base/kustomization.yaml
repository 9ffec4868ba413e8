apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - driver.yaml
  - admission.yaml
  - rbac.yaml
  - controller.yaml
  - gateway.yaml
  - node.yaml
