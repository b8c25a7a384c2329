import { APPLY, createRemedy } from '../remedy.ts'
import { type Catalog, fix, IF_HOST_IS_LOST, NO_ACTION, orElse } from './definition.ts'

const CHECK_AGAIN = 'then check again'

const UPDATE_SPEC_FILE = 'write the new value into your spec file'

/** Messages about the network between hosts and pods. */
export const NETWORK_MESSAGES = {
  // Paths between hosts, and hosts whose address has changed.
  'finding.port-closed': {
    text: '{port} ({what}) on {host} is closed to {others}: the host or a firewall rejects the packets',
    fix: `let the nodes reach {port} on {host}: in its own firewall, and in the security groups or routers between them; ${CHECK_AGAIN}`,
    condition: { type: 'PodNetworkAvailable', reason: 'PortBlocked' },
  },
  'finding.port-silent': {
    text: '{port} ({what}) on {host} is unreachable from {others}: the packets are dropped',
    fix: `let the nodes reach {port} on {host}: in its own firewall, and in the security groups or routers between them; ${CHECK_AGAIN}`,
    condition: { type: 'PodNetworkAvailable', reason: 'PortBlocked' },
  },
  'finding.path-mtu': {
    text: "packets above {pathMtu} bytes don't reach {host} from {others} unfragmented, and the pod network sends {mtu} ({podMtu} plus {overhead} of its own): large responses hang or crawl",
    fix: `set the MTU of the node interface to {pathMtu} on all hosts, or raise the path MTU between them; ${CHECK_AGAIN}`,
    condition: { type: 'PodNetworkAvailable', reason: 'MTUTooLarge' },
  },
  'finding.path-loss': {
    text: '{percent} % of the packets from {others} to {host} were lost',
    fix: `look for a bad cable, a full link or an address that two machines have (ip -s link shows errors); ${CHECK_AGAIN}`,
    condition: { type: 'PodNetworkAvailable', reason: 'PacketLoss' },
  },
  'finding.overlay-cut': {
    text: "the pod network doesn't carry anything from {others} to {host} and back, on {port}",
    fix: `let the nodes reach each other on {port}, and let in traffic from the pods' network on {host}; on VMware, also try ethtool -K flannel.1 tx-checksum-ip-generic off; ${CHECK_AGAIN}`,
    condition: { type: 'PodNetworkAvailable', reason: 'PodNetworkBlocked' },
  },
  'finding.overlay-mtu': {
    text: "packets above {podPathMtu} bytes don't get through the pod network from {others} to {host}, and pods send {podMtu}: large responses hang; the path MTU between the hosts is {pathMtu}",
    fix: `set the MTU of the node interface to {pathMtu} on all hosts, restart k3s on one host at a time, and recreate the pods; ${CHECK_AGAIN}`,
    condition: { type: 'PodNetworkAvailable', reason: 'MTUTooLarge' },
  },
  'finding.pod-unreached': {
    text: "the pod network reaches {host} from {others}, but {host} doesn't pass it on to its pods",
    fix: `look on {host} for a rule that drops forwarded packets (nft list ruleset, iptables -S FORWARD); ${CHECK_AGAIN}`,
    condition: { type: 'PodNetworkAvailable', reason: 'PodNetworkBlocked' },
  },
  'finding.tunnel-gone': {
    text: "{unit} on {host} has lost flannel's interface, so its pods are cut off from those of other hosts; the interface disappears whenever {iface} does",
    fix: 'run this on {host}: systemctl restart {unit}',
    condition: { type: 'PodNetworkAvailable', reason: 'FlannelInterfaceMissing' },
  },
  'finding.unprobed.silent': {
    text: "{host} didn't answer in time, so paths from and to it weren't probed",
    fix: 'see whether it is connected: drover describe host {host}',
  },
  'why.moved':
    "{host} has {ip} instead of {had} now, and an etcd member can't change its address: it leaves and joins again",
  'finding.address-gone': {
    text: '{host} no longer has {ip} on {iface}, where the other nodes look for it; it has {has}',
    ...fix`give {host} that address back, or move it to its new one with ${APPLY}`,
    condition: { type: 'MatchesSpec', reason: 'NodeAddressMissing' },
  },
  'finding.move-waits': {
    text: "{host} no longer has {ip} on {iface}, and Drover can't follow it automatically: {why}",
    ...fix`give {host} that address back, or move it to its new one with ${APPLY}`,
    condition: { type: 'MatchesSpec', reason: 'NodeAddressMissing' },
  },
  'finding.move-refused': {
    text: "{host} no longer has {ip} on {iface}, and can't be moved: {why}",
    fix: '{fix}',
    condition: { type: 'MatchesSpec', reason: 'NodeAddressMissing' },
  },
  'finding.joining-host-away': {
    text: '{host} is unreachable, and has yet to join',
    fix: 'bring {host} back',
    ...IF_HOST_IS_LOST,
  },
  'finding.servers-reconnecting': {
    text: '{hosts} of {cluster} may still be reconnecting',
    fix: 'wait a minute, then run drover status {cluster}',
  },
  'finding.moved-overlap': {
    text: 'the new address of {host}, {network}, is in a network that overlaps {field} ({cidr})',
    fix: "give {host} an address in a network outside {cidr}, for example by changing the router's range; {field} can't be changed",
  },
  'finding.renumbered': { text: '{field}: {from} becomes {to}', fix: UPDATE_SPEC_FILE },
  'finding.renumbered.review': {
    text: '{field}: {from} becomes {to}',
    fix: `check that this suits the new network, and ${UPDATE_SPEC_FILE}`,
  },
  'finding.renumbered.earlier': {
    text: '{field}: {from} is from before the hosts moved, so it stays {to}',
    fix: UPDATE_SPEC_FILE,
  },
  'finding.renumbered.unknown': {
    text: "{field} is {from}, and the same place in the hosts' new network isn't free",
    fix: "set {field} to addresses outside the router's DHCP range, and apply the spec",
  },
  'finding.moved-quorum': {
    text: 'the etcd of {cluster} knows {hosts} at {had}, and changes its members only with {quorum} of {voters} votes; servers that still have their address: {left}',
    ...fix`to move the whole cluster, run ${APPLY}`,
  },
  'finding.cluster-moved': {
    text: 'cluster {cluster} is down, because its servers have new addresses: {moves}',
    ...fix`to move it there with all its data, run ${APPLY}; or, to update your spec file too, drover up {addresses}`,
    condition: { type: 'MatchesSpec', reason: 'NodeAddressMissing' },
  },
  'finding.move': {
    text: 'too few servers of {cluster} still have their etcd address, so the whole cluster moves. k3s stops on {hosts}, and starts again from the data of {seed}, which has every acknowledged write. Each server keeps its old data in {folder}',
    fix: 'if the old addresses are about to return, wait for them instead: the cluster then recovers by itself',
  },
  'finding.network-unconfirmed': {
    text: 'no host of {cluster} is connected, and none has reported an address in the new network.node, {network}',
    fix: 'turn the hosts on, then apply the spec again',
  },
  'finding.move-running': {
    text: '{cluster} still accepts writes, so the run may stop halfway to avoid losing one; the API is then down until you apply again',
    fix: 'watch the run',
    ...orElse`. If it needs attention, run ${APPLY}, which reads the etcd logs again`,
  },
  'finding.move-late': {
    text: '{host} is off, so it stays out of the cluster until it is back; its old data is then moved to a rollback copy',
    fix: 'turn it on whenever you like',
  },
  'finding.stays-for-data': {
    text: '{host} was to leave {cluster}, and stays, because the cluster continues from its data',
    fix: "if the spec doesn't select it, remove it afterwards with drover apply {cluster}",
  },
  'finding.move-unknown': {
    text: "no server of {cluster} knows etcd's members, so all that may be one must take part in a move to the new addresses: {why}",
    fix: 'bring them back, and plan again',
  },
  'finding.move-minority': {
    text: 'only {have} of the {servers|server} of {cluster} can take part in a move to the new addresses, and it takes {quorum} to keep every acknowledged write: {why}',
    fix: 'bring the others back, and plan again',
    ...orElse`. If they're permanently lost, this shows what a restore loses before it asks: ${createRemedy('restore', '{cluster}', '--latest', '--onto', '{onto}')}`,
  },
  'firewall.follows':
    'if a new router puts {host} into another private network, private addresses count as admins there until the next apply',
  'address.standalone':
    "{host} is the only host, so its Node has {ip} on {link}, which is there without a network; its own address is the Node's external one",
  'why.route.standalone': '{host} has to start k3s without a network',
  'step.route.keep.always': 'keep the link {link} with a fallback default route, at every boot',
  'why.move.stop': 'a majority has to stop, so that etcd accepts no more writes at the old addresses',
  'why.move.restore': "{host} has the newest etcd log, and an etcd member can't change its address",
  'finding.moved-endpoint': {
    text: 'kubeconfigs of {cluster} point to {had}, and the API is at {endpoint} from now on',
    fix: 'afterwards, update yours with drover kubeconfig {cluster} --merge',
  },
  'finding.vpn-cgnat': {
    text: 'Tailscale on {host} drops what comes from 100.64.0.0/10 on other interfaces, and the node address {ip} on {iface} is in there',
    fix: 'set network.node to tailscale0 or to a network outside that range',
  },
  'finding.vpn-same-port': {
    text: '{iface} on {host} listens at {port}/udp, which the pod network ({backend}) needs',
    fix: 'give {iface} another port, or put the nodes on it (network.node: {iface}) and leave network.flannel out',
  },

  // Changes of the CNI, and clusters that run another one than flannel.
  'finding.flannel-backend': {
    text: 'the flannel backend changes from {was} to {wanted}: pods on different hosts lose their network until k3s has restarted on all of them',
    fix: 'apply when pods can do without their network for a few minutes',
  },
  'finding.cni-needed': {
    text: 'flannel is off and no add-on installs a CNI, so the Nodes stay NotReady and the run waits until you install one',
    fix: 'add the CNI as an add-on with bootstrap: true, or install it while the run waits, with the kubeconfig from drover kubeconfig {cluster}; see docs/guides/cni.md',
  },
  'finding.cni-addon': {
    text: 'flannel is off, so the Nodes stay NotReady until they get a CNI from the add-on {names}',
    fix: NO_ACTION,
  },
  'finding.cni-guess': {
    text: 'flannel is off, so the Nodes stay NotReady until they get a CNI, presumably from the add-on {names}',
    fix: "if that add-on isn't a CNI, install one while the run waits, with the kubeconfig from drover kubeconfig {cluster}",
  },
  'finding.cni-network-policy': {
    text: "k3s's network policy controller is on without flannel: it conflicts with a CNI's own, and makes k3s exit if a Node has no CNI after 15 minutes",
    fix: 'set disable-network-policy to true under options',
  },
  'finding.cni-unknown': {
    text: "the firewall doesn't know which CNI replaces flannel, so it would block that CNI's tunnels between the nodes",
    fix: 'set network.cni to cilium or calico; for any other CNI set it to other, and open its ports to nodes under firewall.expose',
  },
  'finding.cni-bootstrap': {
    text: 'the add-on {name} is the CNI, but may never be installed: it waits for a Ready Node, which needs a CNI',
    fix: 'add bootstrap: true to the add-on {name}',
  },
  'finding.cni-kube-proxy': {
    text: "kube-proxy is off, but the add-on {name} isn't set up to replace it with {values}: Cilium couldn't reach the API, and no Service would work",
    fix: 'add that to the values of {name}, or remove disable-kube-proxy',
  },
  'finding.cni-pool': {
    text: 'the add-on {name} gives pods addresses from 10.0.0.0/8, not from network.pods {pods}, and those may collide with hosts and Services',
    fix: 'add ipam: { mode: kubernetes } to the values of {name}',
  },
  'finding.cni-replicas': {
    text: "the add-on {name} can't become ready: Cilium's operator wants {replicas} Nodes, and the cluster has {nodes}",
    fix: 'add operator: { replicas: 1 } to the values of {name}',
  },
  'finding.cni-and-flannel': {
    text: 'the add-on {name} installs a CNI while flannel is on, and the two conflict',
    fix: 'set network.flannel to none, unless that CNI is set up to run on top of flannel',
  },
  'finding.cni-change': {
    text: "the CNI changes from {was} to {wanted}: running pods lose their network, and don't get the new one until they are recreated",
    fix: 'prefer a new cluster; otherwise plan for downtime, and after the run reboot one host at a time; see docs/guides/cni.md',
  },
  'finding.cni-removed': {
    text: "the add-on {name} is the cluster's CNI: once it is removed, no pod has a network until another CNI is installed",
    fix: 'keep the add-on, or replace it with another CNI in the same change',
  },
  'finding.firewall-nat': {
    text: '{host} reaches the servers from another network, and their firewall knows only its private address {ip}',
    fix: 'set node-external-ip in the options of {host} under nodes, to the address that its traffic comes from',
  },
  'wait.cni': "its Node can't be Ready without a CNI, and flannel is off",
  'wait.cni.ends':
    'you have installed one (for a kubeconfig, run drover kubeconfig {cluster}), or applied a spec that has one as an add-on with bootstrap: true',
  'wait.cni.pods': "its Node isn't Ready yet: flannel is off, and the CNI isn't running there",
  'wait.cni.pods.ends': "the CNI's pod runs there (kubectl get pods -A -o wide shows its state)",
  'port.cni': '{cni}: {use}',
} satisfies Catalog
