/** Messages about network paths between hosts, host addresses, and existing host firewalls. */
export const NETWORK_MESSAGES = {
  'finding.port-closed':
    '{port} ({what}) on {host} is closed to {others}: the host or a firewall rejects the packets',
  'finding.port-silent': '{port} ({what}) on {host} is unreachable from {others}: the packets are dropped',
  'finding.path-mtu':
    "packets above {pathMtu} bytes don't reach {host} from {others} unfragmented, and the pod network sends {mtu} ({podMtu} plus {overhead} of its own): large responses hang or crawl",
  'finding.path-loss': '{percent} % of the packets from {others} to {host} were lost',
  'finding.overlay-cut': "the pod network doesn't carry anything from {others} to {host} and back, on {port}",
  'finding.overlay-mtu':
    "packets above {podPathMtu} bytes don't get through the pod network from {others} to {host}, and pods send {podMtu}: large responses hang; the path MTU between the hosts is {pathMtu}",
  'finding.pod-unreached':
    "the pod network reaches {host} from {others}, but {host} doesn't pass it on to its pods",
  'finding.tunnel-gone':
    "{unit} on {host} has lost flannel's interface, so its pods are cut off from those of other hosts; the interface disappears whenever {iface} does",
  'finding.unprobed.silent': "{host} didn't answer in time, so paths from and to it weren't probed",
  'finding.unprobed.old': 'the Drover agent on {host} is too old to probe paths',
  'why.moved':
    "{host} has {ip} instead of {had} now, and an etcd member can't change its address: it leaves and joins again",
  'finding.address-gone':
    '{host} no longer has {ip} on {iface}, where the other nodes look for it; it has {has}',
  'finding.moved-quorum':
    'etcd knows {hosts} at {had}, and changes its members only with {quorum} of {voters} votes; servers that still have their address: {left}',
  'finding.moved-endpoint':
    'kubeconfigs of {cluster} point to {had}, and the API is at {endpoint} from now on',
  'firewall.vpn': "{host} is on the nodes' VPN, so its port {port}/udp is open to anyone",
  'finding.vpn-closed':
    'the firewall on {host} closes {port}/udp, so peers can no longer open the tunnel {iface} from their side',
  'finding.vpn-port':
    "the nodes are on the tunnel {iface}, and Drover can't tell at which port its peers reach {host}: the firewall may close it",
  'finding.vpn-cgnat':
    'Tailscale on {host} drops what comes from 100.64.0.0/10 on other interfaces, and the node address {ip} on {iface} is in there',
  'finding.vpn-same-port': '{iface} on {host} listens at {port}/udp, which the pod network ({backend}) needs',
  'why.firewall.replace': "Drover's rules are kept on {host}, and firewall.existing says replace",
  'why.firewall.merge': 'firewall.existing no longer says replace',
  'finding.front-end.ufw':
    "ufw stays on at {host} and gets rules with the comment drover; what it allows and the spec doesn't is closed from now on",
  'finding.front-end.firewalld':
    "firewalld stays on at {host}, gets the policies drover and drover-pods, and is reloaded once, which drops its runtime-only rules; what it allows and the spec doesn't is closed from now on",
  'finding.front-end.left':
    "{frontEnd} on {host} will have only its own rules again, which may close k3s's ports",
} as const

const CHECK_AGAIN = 'then check again'

/** The remedy for each network finding. */
export const NETWORK_FIXES = {
  'finding.port-closed': `let the nodes reach {port} on {host}: in its own firewall, and in the security groups or routers between them; ${CHECK_AGAIN}`,
  'finding.port-silent': `let the nodes reach {port} on {host}: in its own firewall, and in the security groups or routers between them; ${CHECK_AGAIN}`,
  'finding.path-mtu': `set the MTU of the node interface to {pathMtu} on all hosts, or raise the path MTU between them; ${CHECK_AGAIN}`,
  'finding.path-loss': `look for a bad cable, a full link or an address that two machines have (ip -s link shows errors); ${CHECK_AGAIN}`,
  'finding.overlay-cut': `let the nodes reach each other on {port}, and let in traffic from the pods' network on {host}; on VMware, also try ethtool -K flannel.1 tx-checksum-ip-generic off; ${CHECK_AGAIN}`,
  'finding.overlay-mtu': `set the MTU of the node interface to {pathMtu} on all hosts, restart k3s on one host at a time, and recreate the pods; ${CHECK_AGAIN}`,
  'finding.pod-unreached': `look on {host} for a rule that drops forwarded packets (nft list ruleset, iptables -S FORWARD); ${CHECK_AGAIN}`,
  'finding.tunnel-gone': 'run this on {host}: systemctl restart {unit}',
  'finding.unprobed.silent': 'see whether it is connected: drover describe host {host}',
  'finding.unprobed.old': 'run drover join-command and paste its output on {host}',
  'finding.address-gone':
    'give {host} that address back, or apply the spec again: the plan moves it to its new one',
  'finding.moved-quorum':
    'give them their addresses back (a second address on the interface will do), then move one at a time',
  'finding.moved-endpoint': 'afterwards, get a new one with drover kubeconfig {cluster}',
  'finding.vpn-closed':
    'add { ports: [{port}], proto: udp, to: anyone } under firewall.expose, unless {host} always dials out',
  'finding.vpn-port':
    "add the tunnel's port under firewall.expose, such as { ports: [wireguard], to: anyone }",
  'finding.vpn-cgnat': 'set network.node to tailscale0 or to a network outside that range',
  'finding.vpn-same-port':
    'give {iface} another port, or put the nodes on it (network.node: {iface}) and leave network.flannel out',
  'finding.front-end.ufw':
    'add what has to stay open under firewall.expose (ufw status on {host} lists its rules)',
  'finding.front-end.firewalld':
    'add what has to stay open under firewall.expose (firewall-cmd --list-all on {host} lists it), and keep runtime rules with firewall-cmd --runtime-to-permanent',
  'finding.front-end.left':
    'first open in {frontEnd} what drover get ports CLUSTER lists for nodes, or keep firewall in the spec',
} as const
