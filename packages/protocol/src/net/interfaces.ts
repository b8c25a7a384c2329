/**
 * How the names of the bridges and tunnels of clusters, containers and VPNs begin. Their traffic has already
 * passed another interface or another access control.
 *
 * The firewall's rules are made from this list and the next, and are verified by making them again. After a
 * change to either, the rules that hosts have would count as modified.
 */
export const VIRTUAL_INTERFACE_PREFIXES = [
  'cni',
  'flannel',
  'kube-',
  'veth',
  'docker',
  'br-',
  'virbr',
  'cali',
  'bpfin.cali',
  'bpfout.cali',
  'lxc',
  'cilium',
  'nodelocaldns',
  'dummy',
  'ifb',
  'drover',
  'tailscale',
  'zt',
  'wg',
  'tun',
  'tap',
  'ppp',
] as const

/** The kinds of links that a VPN, a CNI or a hypervisor may add under any name. */
export const VIRTUAL_INTERFACE_KINDS: readonly string[] = [
  'bridge',
  'geneve',
  'ipip',
  'netkit',
  'openvswitch',
  'tun',
  'vxlan',
  'wireguard',
]

export const isVirtualInterfaceName = (name: string): boolean =>
  name === 'lo' ||
  /\.cali(?:co)?$/.test(name) ||
  VIRTUAL_INTERFACE_PREFIXES.some((prefix) => name.startsWith(prefix))

/**
 * True for the names that the kernel and udev give to network cards. If such a name is gone, the card may
 * have another. A tunnel that is gone is only down.
 */
export const isNetworkCardName = (name: string): boolean => /^(?:eth|en|em\d|p\d+p\d|wl|usb)/.test(name)
