import { suggestNetworkRanges } from '../../net/ranges.ts'
import { type Catalog, NO_ACTION } from './definition.ts'

const IF_ROUTED = 'if a router connects the two networks, set network.node to a CIDR that contains both'

/** Messages about the addresses of hosts and of the API. */
export const ADDRESS_MESSAGES = {
  // Why a host uses an address.
  'address.spec': '{host} uses {ip} on {iface}, as network.node in the spec says ({network})',
  'address.default': '{host} uses {ip} on {iface}, which has the default route ({evidence})',
  'address.source': '{host} uses {ip} on {iface}, from which it reaches the others ({evidence})',
  'unfit.family': "it isn't IPv{family}",
  'unfit.passing': 'the kernel marks it as {how}',
  'unfit.floating': 'the host never sends from it, as with an address that floats between hosts',
  'unfit.route': "its interface doesn't have the default route, and the spec names no network",
  'unfit.network': 'the spec names {network}',
  'unfit.second':
    'it would also work, but Drover prefers a static address, then the lowest one, and a host keeps its current one',
  'address.found': 'its Node had this address when Drover adopted it',
  'address.moved': '{host} uses {ip} on {iface}, since it no longer has {had}',

  // Networks and the API endpoint.
  'endpoint.spec': 'the API endpoint is {endpoint}, as the spec says',
  'endpoint.first': 'the API endpoint is {endpoint}, the address of the first server',
  'endpoint.none': 'there is no API endpoint yet: it will be the address of the first server',
  'network.default': 'the network of its default route ({iface})',
  'network.no-default': 'the network of its default route (it has none: set network.node)',
  'finding.no-address': {
    text: '{host} has no address in {network}; it has {has}',
    fix: 'set network.node to the right network or interface, or give {host} an address there',
  },
  'finding.only-ipv4': {
    text: '{host} has only IPv4 addresses there, but network.pods is IPv6',
    fix: `in the spec, set ${suggestNetworkRanges(4)}`,
  },
  'finding.only-ipv6': {
    text: '{host} has only IPv6 addresses there, but network.pods is IPv4',
    fix: `in the spec, set ${suggestNetworkRanges(6)}`,
  },
  'finding.cidr-small': {
    text: '{field} {cidr} has room for {room} nodes, but the cluster has {hosts}',
    fix: 'choose a larger range for {field}',
  },
  'finding.same-address': {
    text: '{host} and {other} both have the address {ip}',
    fix: 'give one of them another address, or set network.node to another network',
  },
  'finding.endpoint': {
    text: 'kubectl works only while {host} ({endpoint}) is up, unless its kubeconfig has failover: drover kubeconfig {cluster} --failover',
    fix: 'for all clients, set apiEndpoint to a DNS name that covers all servers, or to a floating IP',
  },

  // Node names, dual stack and cloud controllers.
  'address.pinned': '{host} uses {ip} on {iface}, as nodes.{host}.{field} in the spec says',
  'address.paired': '{host} uses {ip} on {iface}, which goes with {other}',
  'address.peer': '{host} uses {ip} on {iface}, in the network that {peer} uses',
  'external.remote': "{host} joins through {url}, because it isn't in the servers' network",
  'finding.address-absent': {
    text: 'nodes.{host}.address is {ip}, but no interface of {host} has it; it has {has}',
    fix: 'correct it; an address that a NAT forwards to {host} belongs in nodes.{host}.options.node-external-ip',
  },
  'finding.interface-absent': {
    text: 'nodes.{host}.interface is {iface}, but {host} has no address there',
    fix: 'correct it; drover describe host {host} lists its interfaces',
  },
  'finding.second-address': {
    text: 'the cluster is dual-stack, but {host} has no IPv{family} address on {where}; it has {has}',
    fix: 'give {host} one there, or set nodes.{host}.interface to an interface that has both IP families',
  },
  'finding.server-address': {
    text: "the server {host} runs at {ip}, and can't move to {wanted} while it has both addresses",
    fix: 'set nodes.{host}.address back to {ip}; to move the server, remove {ip} from the host and apply again',
  },
  'finding.public-address': {
    text: '{host} would use its public address {ip} on {iface}, while {other} uses {otherIp} on {otherIface}',
    fix: 'connect {host} to that network, or choose its address with nodes.{host}.address or nodes.{host}.interface',
  },
  'finding.node-renamed': {
    text: "the Node of {host} is called {node}, and Kubernetes can't rename it to {wanted}",
    fix: 'set nodes.{host}.nodeName to {node}; to rename it, remove {host} from the spec and apply, then add it with the new name and apply again',
  },
  'finding.same-node-name': {
    text: 'the Nodes of {host} and {other} would both be called {node}',
    fix: 'change nodes.{host}.nodeName, or that of {other}',
  },
  'finding.external-shared': {
    text: '{hosts} have the same node-external-ip, {ip}, which can lead to only one of them',
    fix: 'give each host its own, as in nodes: { HOST: { options: { node-external-ip: ADDRESS } } }',
  },
  'finding.servers-apart': {
    text: "the servers {host} ({ip}) and {other} ({otherIp}) aren't in one network, and etcd can't use external addresses",
    fix: `make {host} an agent, or connect the servers by a VPN and set network.node to its interface; ${IF_ROUTED}`,
  },
  'finding.no-external': {
    text: 'the server {host} has only the private address {ip}, to which Drover finds no route from {agents}',
    fix: `set nodes.{host}.options.node-external-ip to the address at which they reach it; ${IF_ROUTED}`,
  },
  'finding.advertises-private': {
    text: 'the server {host} advertises the private address {ip}, to which Drover finds no route from {agents}',
    fix: `remove its advertise-address, and give it a node-external-ip of the same IP family; ${IF_ROUTED}`,
  },
  'finding.advertises-external': {
    text: 'agents and pods will reach the API on {host} at its external address {external}, not at {ip}',
    fix: "if hosts can't reach it from inside their network, set nodes.{host}.options.advertise-address to {ip}",
  },
  'finding.flannel-internal': {
    text: "pods on {agents} won't reach those of the servers' network, because flannel uses private addresses",
    fix: `set options.flannel-external-ip to true and network.flannel to wireguard-native; ${IF_ROUTED}`,
  },
  'finding.flannel-no-external': {
    text: "pods at other sites won't reach those on {host}, because it has no external address",
    fix: 'set nodes.{host}.options.node-external-ip to the address at which the others reach it',
  },
  'finding.flannel-unencrypted': {
    text: "pod traffic crosses the internet, and flannel's backend {backend} doesn't encrypt it",
    fix: 'set network.flannel to wireguard-native',
  },
  'finding.accept-ra': {
    text: '{host} will lose the IPv6 routes that it learns on {iface} when k3s turns on forwarding, because {sysctl} is 1',
    fix: 'on {host}, run: echo {sysctl}=2 | sudo tee -a /etc/sysctl.d/90-accept-ra.conf && sudo sysctl --system',
  },
  'finding.no-ipv6-route': {
    text: "{host} has no IPv6 default route, so programs in its host network can't reach Services by IPv6",
    fix: "if they need to, add one to {host}'s network configuration",
  },
  'finding.cloud-controller': {
    text: "new Nodes stay tainted as uninitialized until your cloud's controller manager runs, and until then pods such as CoreDNS don't start on them",
    fix: 'add it under addons with bootstrap: true, or install it with kubectl once the API is up',
  },
  'finding.cloud-controller.addon': {
    text: "new Nodes stay tainted as uninitialized until your cloud's controller manager runs; these add-ons are installed first: {addons}",
    fix: "if it isn't among them, add it with bootstrap: true",
  },
  'finding.kubelet-node-ip': {
    text: "the kubelet on {host} won't be given its addresses {ips}, because k3s's own cloud controller is off",
    fix: 'if your cloud controller needs them, add node-ip={ips} to nodes.{host}.options.kubelet-arg',
  },
  'wait.cloud-controller':
    "{wait}; if the Nodes are still tainted as uninitialized, your cloud's controller manager has to run first",

  // The servers' virtual IP.
  'why.vip': "{host} isn't set up for it yet",
  'why.vip.peers': 'the servers that share {address} have changed',
  'why.vip.none': '{host} is still set up for a virtual IP, but the spec has none for it',
  'wait.vip': 'no server has {address} yet, the address that kubeconfigs point to',
  'wait.vip.ends':
    'the first server whose API answers has taken it (if none does, journalctl -u drover-vip on a server says why)',
  'wait.vip.ends.pod':
    'the kube-vip pod of a server has taken it (if none does, kubectl logs -n kube-system daemonset/kube-vip says why)',
  'endpoint.vip': 'the API endpoint is {endpoint}, which always leads to a server that works',
  'finding.vip-host': {
    text: 'the virtual IP {vip} already belongs to {host}',
    fix: 'set vip.address to an unused address',
  },
  'finding.vip-gateway': {
    text: 'the virtual IP {vip} is the gateway of {host}',
    fix: 'set vip.address to an unused address',
  },
  'finding.vip-used': {
    text: 'something already answers at the virtual IP {vip} (probed from {host})',
    fix: 'set vip.address to an unused address, or turn off what answers there',
  },
  'finding.vip-outside': {
    text: "the virtual IP {vip} isn't in the network of {host} ({network} on {iface}), so it would be unreachable there",
    fix: 'set vip.address to a free address of that network, or choose servers in one network',
  },
  'finding.vip-alone': {
    text: "{host} is alone in its network ({network} on {iface}), as in clouds that don't pass ARP: {vip} can't move there",
    fix: 'remove vip, and set apiEndpoint to a floating IP or a load balancer of the provider, or to a DNS name that covers all servers',
  },
  'finding.vip-cloud': {
    text: "{host} runs in {cloud}, whose network doesn't pass ARP: {text} can't move between servers there",
    fix: 'remove vip, and set apiEndpoint to a floating IP or a load balancer of {cloud}',
  },
  'finding.dhcp-range': {
    text: 'the {what} {text} overlaps {range}, which the DHCP server on {host} gives out',
    fix: 'choose addresses outside of {range}, or shrink that range',
  },
  'finding.dhcp-between': {
    text: 'the {what} {text} lies between {below} and {above}, which hosts got by DHCP: it may be assigned to another machine',
    fix: 'check in your router that its DHCP range leaves out {text}',
  },
  'finding.vip-two': {
    text: "with two servers, {vip} can't move when one dies: kube-vip needs a majority of the servers for that",
    fix: 'use three servers, or add by: keepalived to vip',
  },
  'finding.vip-one': {
    text: '{vip} can only move to another server once there are three',
    fix: NO_ACTION,
  },
  'finding.vip-nics': {
    text: 'kube-vip looks for {vip} on one NIC, and the servers have their addresses on several: {nics}',
    fix: 'add by: keepalived to vip, or set network.node to a network in which all of them have the same NIC',
  },
  'finding.vip-tools': {
    text: "{host} can't run the virtual IP {vip} without {packages}",
    fix: 'run this on {host}: sudo apt install {packages}; or, where there is no apt, sudo dnf install {packages}',
  },
} satisfies Catalog
