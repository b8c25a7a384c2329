# One cluster for each admitted host with the label role=shop. See docs/guides/templates.md.
template: shops
select: { role: shop }
cluster: shop-${label:shop}
k3s: { version: v1.36.2+k3s1 }
relay: true                     # kubectl and ssh may go through the coordinator
offlineAlertAfter: 16h          # a box may be off overnight
addons:
  - name: shop-settings
    manifest: |
      apiVersion: v1
      kind: ConfigMap
      metadata: { name: shop, namespace: default }
      data:
        number: ${label:shop}
        currency: ${label:currency:-EUR}
      ---
      apiVersion: v1
      kind: Secret
      metadata: { name: payment, namespace: default }
      stringData:
        key: ${secret:payment-key}
