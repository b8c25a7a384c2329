/** Messages that describe the purpose of each open port. */
export const PORT_MESSAGES = {
  'port.ssh': 'SSH',
  'port.api': 'Kubernetes API',
  'port.kubelet': 'kubelet: logs, exec and metrics',
  'port.registry': 'embedded registry of k3s',
  'port.etcd': 'etcd',
  'port.overlay': 'pod network ({backend})',
  'port.addon': 'add-on {addon}',
  'port.coordinator': "Drover's coordinator, which runs on {host}",
  'port.vpn': 'the VPN that the nodes are on',
  'port.node-ports': 'Services of type NodePort',
  'port.spec': 'firewall.expose in the spec',
  'port.named': 'firewall.expose in the spec: {names}',
  'port.opens': 'the firewall opens {ports} on {on} to {to} ({why})',
  'port.closes': 'the firewall no longer opens {ports} on {on} to {to} ({why})',
  'port.admins': 'admins come from {now} instead of {before}',
} as const
