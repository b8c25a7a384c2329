/** Findings about the settings of the built-in add-ons. */
export const BUILT_IN_ADDON_MESSAGES = {
  'finding.metallb-no-pool':
    'metallb turns off ServiceLB and has no pool, so Services of type LoadBalancer get no address',
  'finding.pools-overlap': 'the pools {one} and {other} overlap, which MetalLB rejects',
  'finding.metallb-excluded': 'every Node has the label {label}, so MetalLB announces no address',
  'finding.two-load-balancers':
    'kube-vip in add-on {name} has svc_enable=true, so it and {other} both set the addresses of Services of type LoadBalancer',
  'finding.example-email': "Let's Encrypt refuses the example address {email}",
  'finding.issuers-no-ingress':
    "cert-manager's issuers answer challenges through Traefik, which this cluster doesn't run",
  'finding.monitoring-before-longhorn':
    "monitoring is installed before longhorn, so Prometheus can't get a Longhorn volume",
  'finding.monitoring-no-class':
    'local-storage is disabled, so Prometheus gets no volume unless the cluster has another default storage class',
  'finding.monitoring-no-receiver':
    'the alerts of monitoring reach nobody, because Alertmanager has no receiver',
  'finding.addon-tainted':
    'every host is tainted, and add-on {name} tolerates no taint, so it would get no pods',
  'finding.ingress-class-taken':
    "the cluster has an IngressClass traefik that add-on traefik can't take over; its chart would fail after k3s's Traefik is gone",
  'finding.longhorn-encryption':
    "{host} lacks cryptsetup or dmsetup, so Longhorn flags its Node and can't encrypt volumes there",
  'finding.iscsi-unnamed': "{host} has no iSCSI initiator name, so Longhorn can't attach volumes there",
  'finding.iscsi-cloned': '{host} has the same iSCSI initiator name as another host: {name}',
} as const

const RENAME_INITIATOR =
  'run this on {host} while it has no iSCSI volume attached: echo "InitiatorName=$(sudo iscsi-iname)" | sudo tee /etc/iscsi/initiatorname.iscsi && sudo systemctl restart iscsid'

export const BUILT_IN_ADDON_FIXES = {
  'finding.metallb-no-pool':
    'add pool with free addresses of your network, unless a manifest brings an IPAddressPool',
  'finding.pools-overlap': 'list each address only once',
  'finding.metallb-excluded':
    'remove the label, or set speaker.ignoreExcludeLB: true in the values of metallb',
  'finding.two-load-balancers':
    'set svc_enable to false; or add servicelb to disable under options, and use no metallb',
  'finding.example-email': 'set email to your own address, or remove it to get no issuers',
  'finding.issuers-no-ingress':
    'add the add-on traefik; or remove email, and bring issuers for your ingress in a manifest',
  'finding.monitoring-before-longhorn': 'list longhorn before monitoring',
  'finding.monitoring-no-class':
    'list longhorn before monitoring, or set its value prometheus.prometheusSpec.storageSpec',
  'finding.monitoring-no-receiver': 'add one under its value alertmanager.config, as the add-ons guide shows',
  'finding.addon-tainted': "add a host without a taint, or set tolerations in the add-on's values",
  'finding.ingress-class-taken':
    'if nothing else uses it, run: kubectl delete ingressclass traefik; otherwise give the add-on another ingressClass.name in its values',
  'finding.longhorn-encryption':
    'run this on {host}: sudo apt install cryptsetup-bin dmsetup (RHEL: sudo dnf install cryptsetup device-mapper)',
  'finding.iscsi-unnamed': RENAME_INITIATOR,
  'finding.iscsi-cloned': RENAME_INITIATOR,
} as const
