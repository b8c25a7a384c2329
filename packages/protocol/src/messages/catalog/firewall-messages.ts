import type { Catalog } from './definition.ts'

/** Messages about firewalls and open ports. */
export const FIREWALL_MESSAGES = {
  // Drover's firewall.
  'have.no-firewall': 'no firewall from Drover',
  'have.older-firewall': 'older firewall rules',
  'why.firewall': '{host} has {has}; new rules are tested before they are kept',
  'why.firewall.commit': '{host} was reached from outside through the new rules',
  'why.firewall.members': 'the members of the cluster have changed',
  'why.firewall.remove': "{host} still has Drover's firewall, and the spec has none",
  'why.firewall.released': '{host} is no longer managed by Drover, so its firewall is removed',
  'why.firewall.gone': 'k3s is gone from {host}, so its firewall is removed too',
  'external.found':
    'others reach {host} at {ip} on {iface}, as network.external in the spec says ({network})',
  'finding.external-none': {
    text: 'none of the hosts has an address in network.external ({network})',
    fix: 'correct network.external, or remove it if outsiders use the same interface as nodes',
  },
  'finding.external-same': {
    text: '{host} has its node address and the one in network.external ({network}) on the same interface, {iface}',
    fix: 'remove network.external, or set network.node to the network of another interface',
  },
  'firewall.outside': 'on {interfaces} of {host}, what only nodes may use is closed',
  'firewall.guards': 'the firewall on {host} guards {interfaces}',
  'firewall.coordinator':
    "{host} runs the coordinator, so port {port} stays open to the cluster's nodes and to firewall.admins",
  'witness.doubt': "{witness} couldn't reach {ports}, although the new rules allow it",
  'finding.firewall-backend': {
    text: "Drover can't use nftables on {host}",
    fix: 'install the nftables package on {host}, or set firewall: false in the spec',
  },
  'finding.firewall-other': {
    text: 'another firewall is in charge on {host}: {other}',
    fix: "turn that one off on {host}, or set firewall: false in the spec; ufw, firewalld or iptables-persistent may stay if it's the only one and the Drover agent there is up to date",
  },
  'finding.firewall-interfaces': {
    text: 'the firewall on {host} would have to guard {count} interfaces; the most it can guard is {most}',
    fix: 'remove addresses that nobody needs from interfaces of {host}, or set firewall: false in the spec',
  },
  'finding.firewall-paper': {
    text: 'Drover has no machine in firewall.admins to test SSH ({ports}) from: it can only check the rules against the sessions that are open on each host now',
    fix: 'for a real SSH test, add a host in one of the firewall.admins networks, or run the coordinator in one',
  },
  'finding.no-witness': {
    text: 'nothing can test the new rules of {host} from outside: no other member can reach it, and Drover has no machine in {admins}',
    fix: 'bring another member back, or plan again with --wait on a machine with an address in {admins}, which then tests them. Or enrol such a machine, run the coordinator on it, or set firewall: false in the spec',
  },
  'finding.unguarded': {
    text: 'new on {host} since the approval, and not guarded: {interfaces}',
    fix: 'run drover apply -f SPEC again',
  },
  'finding.admins-elsewhere': {
    text: 'SSH and the other admin ports would be closed to {network}, the network of {hosts}, because firewall.admins has only {admins}',
    fix: 'if you work from {network}, add your addresses there to firewall.admins, and apply the spec',
  },
  'finding.cut-off-ssh': {
    text: 'the firewall on {host} would block SSH sessions that are open now: {sessions}',
    fix: 'add the networks you work from to firewall.admins (and the port to firewall.ssh), or close the sessions',
  },
  'finding.cut-off': {
    text: 'the firewall on {host} would close port {port} of the coordinator to hosts that are connected now: {hosts}',
    fix: 'add { ports: [{port}], to: anyone } under firewall.expose, or add their addresses to firewall.admins',
  },
  'finding.cut-off-later': {
    text: 'the firewall on {host} would close port {port} of the coordinator to hosts that are unreachable now: {hosts}',
    fix: 'add { ports: [{port}], to: anyone } under firewall.expose, add their addresses to firewall.admins, or remove hosts that are permanently lost',
  },
  'finding.coordinator-port': {
    text: 'the coordinator runs on {host}: new hosts and the drover command can reach its port {port} only from members of the cluster and from firewall.admins',
    fix: 'if others need to reach it, add { ports: [{port}], to: anyone } under firewall.expose',
  },
  'finding.operator': {
    text: 'only this command can test the rules of {host} from outside: it has to follow the run, from {address}',
    fix: 'run drover apply -f SPEC --wait and keep it running until the run is done',
  },

  // VPNs and existing host firewalls.
  'firewall.vpn': "{host} is on the nodes' VPN, so its port {port}/udp is open to anyone",
  'finding.vpn-closed': {
    text: 'the firewall on {host} closes {port}/udp, so peers can no longer open the tunnel {iface} from their side',
    fix: 'add { ports: [{port}], proto: udp, to: anyone } under firewall.expose, unless {host} always dials out',
  },
  'finding.vpn-port': {
    text: "the nodes are on the tunnel {iface}, and Drover can't tell at which port its peers reach {host}: the firewall may close it",
    fix: "add the tunnel's port under firewall.expose, such as { ports: [wireguard], to: anyone }",
  },
  'why.firewall.replace': "Drover's rules are kept on {host}, and firewall.existing says replace",
  'why.firewall.merge': 'firewall.existing no longer says replace',
  'finding.front-end.ufw': {
    text: "ufw stays on at {host} and gets rules with the comment drover; what it allows and the spec doesn't is closed from now on",
    fix: 'add what has to stay open under firewall.expose (ufw status on {host} lists its rules)',
  },
  'finding.front-end.firewalld': {
    text: "firewalld stays on at {host}, gets the policies drover and drover-pods, and is reloaded once, which drops its runtime-only rules; what it allows and the spec doesn't is closed from now on",
    fix: 'add what has to stay open under firewall.expose (firewall-cmd --list-all on {host} lists it), and keep runtime rules with firewall-cmd --runtime-to-permanent',
  },
  'finding.front-end.left': {
    text: "{frontEnd} on {host} will have only its own rules again, which may close k3s's ports",
    fix: 'first open in {frontEnd} what drover get ports {cluster} lists for nodes, or keep firewall in the spec',
  },
  'finding.front-end.iptables': {
    text: "the iptables rules of {host} stay, and get Drover's accept rules ahead of their rejects, also in the file that is loaded at boot; what they allow and the spec doesn't is closed from now on",
    fix: "add what has to stay open under firewall.expose (iptables -S INPUT on {host} lists it). In a cloud, also let the hosts reach each other in the network's security list or group",
  },

  // Cluster ports on public addresses.
  'finding.public-ports': {
    text: 'anyone can reach {ports} on the public addresses of {hosts}, unless a firewall in front of them blocks that: the spec has no firewall',
    fix: 'set firewall: true in the spec, which leaves only SSH, the API, the coordinator and what the cluster serves open',
  },
  'finding.public-ports.admins': {
    text: 'anyone can reach {ports} on the public addresses of {hosts}: the spec opens them to admins, and firewall.admins includes every address',
    fix: 'remove those ports from firewall.expose, or list only your own networks in firewall.admins',
  },

  // The purpose of each open port.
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
  'port.default': 'a rule of the default firewall',
  'port.spec': 'firewall.expose in the spec',
  'port.named': 'firewall.expose in the spec: {names}',
  'port.opens': 'the firewall opens {ports} on {on} to {to} ({why})',
  'port.closes': 'the firewall no longer opens {ports} on {on} to {to} ({why})',
  'port.admins': 'admins come from {now} instead of {before}',
} satisfies Catalog
