/** Plan messages about the servers' virtual IP. */
export const VIP_MESSAGES = {
  'why.vip': "{host} isn't set up for it yet",
  'why.vip.peers': 'the servers that share {address} have changed',
  'why.vip.none': '{host} is still set up for a virtual IP, but the spec has none for it',
  'wait.vip': 'no server has {address} yet, the address that kubeconfigs point to',
  'wait.vip.ends':
    'the first server whose API answers has taken it (if none does, journalctl -u drover-vip on a server says why)',
  'wait.vip.ends.pod':
    'the kube-vip pod of a server has taken it (if none does, kubectl logs -n kube-system daemonset/kube-vip says why)',
  'endpoint.vip': 'the API endpoint is {endpoint}, which always leads to a server that works',
  'finding.vip-host': 'the virtual IP {vip} already belongs to {host}',
  'finding.vip-gateway': 'the virtual IP {vip} is the gateway of {host}',
  'finding.vip-used': 'something already answers at the virtual IP {vip} (probed from {host})',
  'finding.vip-outside':
    "the virtual IP {vip} isn't in the network of {host} ({network} on {iface}), so it would be unreachable there",
  'finding.vip-alone':
    "{host} is alone in its network ({network} on {iface}), as in clouds that don't pass ARP: {vip} can't move there",
  'finding.vip-cloud':
    "{host} runs in {cloud}, whose network doesn't pass ARP: {text} can't move between servers there",
  'finding.dhcp-range': 'the {what} {text} overlaps {range}, which the DHCP server on {host} gives out',
  'finding.dhcp-between':
    'the {what} {text} lies between {below} and {above}, which hosts got by DHCP: it may be assigned to another machine',
  'finding.vip-two':
    "with two servers, {vip} can't move when one dies: kube-vip needs a majority of the servers for that",
  'finding.vip-one': '{vip} can only move to another server once there are three',
  'finding.vip-nics':
    'kube-vip looks for {vip} on one NIC, and the servers have their addresses on several: {nics}',
  'finding.vip-tools': "{host} can't run the virtual IP {vip} without {packages}",
} as const
