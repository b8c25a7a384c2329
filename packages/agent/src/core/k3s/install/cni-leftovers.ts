// What Cilium and Calico leave on a host when their pods are killed. The patterns are extended regular
// expressions, which k3s-killall.sh uses too.

/** Matches the whole name of one of their links. Fallback tunnels such as tunl0 can't be deleted. */
export const CNI_LINK_PATTERN = [
  'cilium_(host|net|vxlan|geneve|wg0|ipip4|ipip6)',
  'lxc(_health|[0-9a-f]{12})',
  'vxlan(-v6)?[.]calico',
  '(wireguard|wg-v6|bpfin|bpfout)[.]cali',
  'cali[0-9a-f]{11}',
].join('|')

const CNI_LINK_REGEX = new RegExp(`^(?:${CNI_LINK_PATTERN})$`)

export const isCniLink = (name: string): boolean => CNI_LINK_REGEX.test(name)

/** Matches their chains and rules in iptables-save output, but not a rule that only mentions them. */
export const CNI_RULE_PATTERN = '(^:|^-A | -[jg] )((OLD_)?CILIUM_|cali-)|--comment "?cali:'

export const CNI_NFT_TABLES = ['ip calico', 'ip6 calico', 'arp calico-arp'] as const

/** The `ip` arguments that delete Calico's routes on links that stay: Felix's, and BIRD's through IP-in-IP. */
export const CALICO_ROUTE_FLUSHES = [
  ['-4', 'route', 'flush', 'proto', '80'],
  ['-6', 'route', 'flush', 'proto', '80'],
  ['-4', 'route', 'flush', 'dev', 'tunl0', 'proto', 'bird'],
] as const

/** calico-node creates this folder. Without it, those routes aren't Calico's. */
export const CALICO_FOLDER = '/run/calico'

/** The pins that keep Cilium's programs attached to the host's interfaces and sockets. */
export const CILIUM_BPF_LINKS = '/sys/fs/bpf/cilium'

/** Their CNI configs, which would make the next k3s here use a CNI that isn't running, and Calico's token. */
export const CNI_FILES = [
  '05-cilium.conflist',
  '05-cilium.conf',
  '10-calico.conflist',
  '10-canal.conflist',
  'calico-kubeconfig',
].map((name) => `/etc/cni/net.d/${name}`)
