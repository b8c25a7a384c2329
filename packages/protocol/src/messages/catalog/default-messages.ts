// What the planner has chosen for the protections that a spec omits.
import { APPLY } from '../remedy.ts'
import { type Catalog, fix, NO_ACTION } from './definition.ts'

export const DEFAULT_MESSAGES = {
  'default.follow-addresses':
    'network.followAddresses is on by default: a host that gets a new address is moved to it',
  'default.standalone':
    'network.standalone is on by default, because there is one host: it starts its pods even without a network',
  'default.failover':
    'workloadFailover is on by default, because there are several hosts: DNS, ingress and applications outlive a dead one',
  'default.reserve': "reserveMemory is on by default: pods can't take the memory that their host needs",
  'default.shutdown': 'shutdownGraceSeconds is 60 by default: a poweroff or reboot waits for pods to stop',
  'default.wireguard':
    'network.flannel is wireguard-native by default, because nodes use public addresses: pod traffic is encrypted',
  'default.network-policy':
    "disable-network-policy is on by default, because flannel is off: k3s's controller would conflict with the CNI's",
  'default.ipv6-masq':
    "flannel-ipv6-masq is on by default, because the pods' IPv6 range is private: they can reach other networks",
  'default.anonymous':
    'kube-apiserver gets anonymous-auth=false, because with {path} it would accept requests without a login',
  'default.flannel-kept':
    'network.flannel stays {backend}, because it changes only if the spec names another',
  'default.firewall':
    'firewall is on by default, because {reason}. SSH ({ssh}) and the Kubernetes API stay open to {admins}',
  'default.firewall-kept': 'the cluster keeps its firewall, because only firewall: false removes it',
  'default.firewall-served': 'the firewall keeps open what Services, Ingresses and pods serve now: {ports}',
  'default.firewall-closed':
    'all other ports are closed, including 80 and 443. To open those: firewall: { expose: [{ ports: [80, 443], to: anyone }] }',
  'default.postponed':
    '{fields} would be on by default, but must wait for an apply while k3s runs on every host, at its address',
  'default.reserve-postponed': 'reserveMemory would be on by default, but stays off, because {why}',
  'finding.default-firewall-closes': {
    text: 'the firewall leaves these ports of {host} open only to the other nodes: {ports}',
    fix: 'to keep one open, list it in the spec, as in firewall: { expose: [{ ports: [{example}], proto: {proto}, to: anyone }] }',
  },
  'finding.default-firewall-blocked': {
    text: "the cluster needs a firewall, but can't get it: {why}",
    fix: "remove that cause, and apply the spec again. If a Drover agent can't inspect ports, run drover upgrade agents. To do without a firewall, set firewall: false",
  },
  'finding.defaults-pending': {
    text: 'the protections that restart k3s or close ports, such as the memory reserve, come with the next apply',
    ...fix`review them with ${APPLY}`,
    isAdvice: true,
  },
  'finding.unprotected.ports': {
    text: 'anyone can reach the kubelet and the pod network on the public addresses of {hosts}, which have no firewall',
    ...fix`review the default firewall, which keeps your Services and Ingresses open, with ${APPLY}. If one in front of the hosts does that job, set firewall: false in the spec`,
    condition: { type: 'NetworkProtected', reason: 'NoFirewall' },
  },
  'finding.unprotected.traffic': {
    text: 'pod traffic crosses the public addresses of {hosts} unencrypted',
    fix: 'set network.flannel to wireguard-native in the spec, and apply it when pods can do without their network for a few minutes. To accept plain traffic, set it to vxlan',
    condition: { type: 'NetworkProtected', reason: 'PodTrafficUnencrypted' },
  },

  // Only stored plans and events have these.
  'finding.volumes-unprotected': {
    text: 'no backup has the data of {claims}, because the spec backs up no volume',
    fix: NO_ACTION,
  },
  'finding.volumes-on-other-storage': {
    text: 'no backup has the data of {claims} in {cluster}',
    fix: NO_ACTION,
  },
  'finding.volume-pause-off': { text: '{claims} could be backed up as of one instant', fix: NO_ACTION },
  'finding.shutdown.no-grace': { text: "the hosts don't wait for their pods to stop", fix: NO_ACTION },
  'finding.ipv6-masq': { text: "pods won't reach IPv6 addresses outside {cidr}", fix: NO_ACTION },
} satisfies Catalog
