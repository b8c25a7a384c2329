/** Messages about hosts' addresses, Node names, dual stack and cloud controllers. */
export const ADDRESS_MESSAGES = {
  'address.pinned': '{host} uses {ip} on {iface}, as nodes.{host}.{field} in the spec says',
  'address.paired': '{host} uses {ip} on {iface}, which goes with {other}',
  'address.peer': '{host} uses {ip} on {iface}, in the network that {peer} uses',
  'external.remote': "{host} joins through {url}, because it isn't in the servers' network",
  'agent-too-old.dual-stack': 'dual stack',
  'agent-too-old.node-name': 'Node names with dots',
  'finding.address-absent': 'nodes.{host}.address is {ip}, but no interface of {host} has it; it has {has}',
  'finding.interface-absent': 'nodes.{host}.interface is {iface}, but {host} has no address there',
  'finding.second-address':
    'the cluster is dual-stack, but {host} has no IPv{family} address on {where}; it has {has}',
  'finding.server-address':
    "the server {host} runs at {ip}, and can't move to {wanted} while it has both addresses",
  'finding.public-address':
    '{host} would use its public address {ip} on {iface}, while {other} uses {otherIp} on {otherIface}',
  'finding.node-renamed': "the Node of {host} is called {node}, and Kubernetes can't rename it to {wanted}",
  'finding.same-node-name': 'the Nodes of {host} and {other} would both be called {node}',
  'finding.external-shared':
    '{hosts} have the same node-external-ip, {ip}, which can lead to only one of them',
  'finding.servers-apart':
    "the servers {host} ({ip}) and {other} ({otherIp}) aren't in one network, and etcd can't use external addresses",
  'finding.no-external':
    'the server {host} has only the private address {ip}, to which Drover finds no route from {agents}',
  'finding.advertises-private':
    'the server {host} advertises the private address {ip}, to which Drover finds no route from {agents}',
  'finding.advertises-external':
    'agents and pods will reach the API on {host} at its external address {external}, not at {ip}',
  'finding.flannel-internal':
    "pods on {agents} won't reach those of the servers' network, because flannel uses private addresses",
  'finding.flannel-no-external':
    "pods at other sites won't reach those on {host}, because it has no external address",
  'finding.flannel-unencrypted':
    "pod traffic crosses the internet, and flannel's backend {backend} doesn't encrypt it",
  'finding.ipv6-masq':
    "pods won't reach IPv6 addresses outside the cluster, because {cidr} is a private range",
  'finding.accept-ra':
    '{host} will lose the IPv6 routes that it learns on {iface} when k3s turns on forwarding, because {sysctl} is 1',
  'finding.no-ipv6-route':
    "{host} has no IPv6 default route, so programs in its host network can't reach Services by IPv6",
  'finding.cloud-controller':
    "new Nodes stay tainted as uninitialized until your cloud's controller manager runs, and until then pods such as CoreDNS don't start on them",
  'finding.cloud-controller.addon':
    "new Nodes stay tainted as uninitialized until your cloud's controller manager runs; these add-ons are installed first: {addons}",
  'finding.kubelet-node-ip':
    "the kubelet on {host} won't be given its addresses {ips}, because k3s's own cloud controller is off",
  'wait.cloud-controller':
    "{wait}; if the Nodes are still tainted as uninitialized, your cloud's controller manager has to run first",
} as const

const IF_ROUTED = 'if a router connects the two networks, set network.node to a CIDR that contains both'

export const ADDRESS_FIXES = {
  'finding.address-absent':
    'correct it; an address that a NAT forwards to {host} belongs in nodes.{host}.options.node-external-ip',
  'finding.interface-absent': 'correct it; drover describe host {host} lists its interfaces',
  'finding.second-address':
    'give {host} one there, or set nodes.{host}.interface to an interface that has both IP families',
  'finding.server-address':
    'set nodes.{host}.address back to {ip}; to move the server, remove {ip} from the host and apply again',
  'finding.public-address':
    'connect {host} to that network, or choose its address with nodes.{host}.address or nodes.{host}.interface',
  'finding.node-renamed':
    'set nodes.{host}.nodeName to {node}; to rename it, remove {host} from the spec and apply, then add it with the new name and apply again',
  'finding.same-node-name': 'change nodes.{host}.nodeName, or that of {other}',
  'finding.external-shared':
    'give each host its own, as in nodes: { HOST: { options: { node-external-ip: ADDRESS } } }',
  'finding.servers-apart': `make {host} an agent, or connect the servers by a VPN and set network.node to its interface; ${IF_ROUTED}`,
  'finding.no-external': `set nodes.{host}.options.node-external-ip to the address at which they reach it; ${IF_ROUTED}`,
  'finding.advertises-private': `remove its advertise-address, and give it a node-external-ip of the same IP family; ${IF_ROUTED}`,
  'finding.advertises-external':
    "if hosts can't reach it from inside their network, set nodes.{host}.options.advertise-address to {ip}",
  'finding.flannel-internal': `set options.flannel-external-ip to true and network.flannel to wireguard-native; ${IF_ROUTED}`,
  'finding.flannel-no-external':
    'set nodes.{host}.options.node-external-ip to the address at which the others reach it',
  'finding.flannel-unencrypted': 'set network.flannel to wireguard-native',
  'finding.ipv6-masq': 'set options.flannel-ipv6-masq to true, unless your routers know that range',
  'finding.accept-ra':
    'on {host}, run: echo {sysctl}=2 | sudo tee -a /etc/sysctl.d/90-accept-ra.conf && sudo sysctl --system',
  'finding.no-ipv6-route': "if they need to, add one to {host}'s network configuration",
  'finding.cloud-controller':
    'add it under addons with bootstrap: true, or install it with kubectl once the API is up',
  'finding.cloud-controller.addon': "if it isn't among them, add it with bootstrap: true",
  'finding.kubelet-node-ip':
    'if your cloud controller needs them, add node-ip={ips} to nodes.{host}.options.kubelet-arg',
} as const
