import { APPLY, RESTORE_WITHOUT } from '../remedy.ts'
import { type Catalog, IF_HOST_IS_LOST, orElse } from './definition.ts'

/** Messages about what a run is waiting for, and what ends each wait (`*.ends`). */
export const WAIT_MESSAGES = {
  'wait.absent':
    "{away} of the {members} old etcd members can't be reached, and a quorum of {quorum} could keep the old cluster running: {host} has to be stopped first",
  'wait.absent.ends': "it reconnects (if it's permanently lost, repeat the restore with --without {host})",
  'wait.node': "its Node isn't Ready yet",
  'wait.node.ends': "it's Ready",
  'wait.api': "its API server isn't ready yet",
  'wait.api.ends': 'its /readyz returns ok',
  'wait.offline': 'its Drover agent is unreachable',
  'wait.offline.deletion':
    "its Drover agent is unreachable, and nothing else can uninstall k3s there (bring the host back; if it's permanently lost, delete again with --without {host}; to keep the cluster, apply its spec again)",
  'wait.away': 'its Drover agent is unreachable; the others continue, and {host} catches up later',
  'wait.moved': 'it has a new address; the others continue, and {host} catches up later',
  'wait.moved.ends': 'the next plan moves it to that address',
  'wait.trial-hosts':
    "it is unreachable or has a new address, so the new firewall rules of {host} can't be tested",
  'wait.trial-hosts.ends': 'it is connected at its node address',
  'wait.node-address': 'it no longer has its node address {ip}',
  'wait.node-address.ends': {
    text: 'it has that address again',
    ...orElse`, or you move it to its new one with ${APPLY}`,
  },
  'wait.offline.ends': 'its Drover agent reconnects',
  'wait.clone': 'two machines are using its key, so neither gets any steps',
  'wait.clone.ends': 'the clone is stopped or has its own key, and you have run drover approve host {host}',
  'wait.stale': 'its last report is {seconds/duration} old',
  'wait.stale.ends': 'it reports again',
  'wait.claims': "it hasn't confirmed which cluster it belongs to",
  'wait.claims.ends': 'it reports that it belongs to cluster {cluster}',
  'wait.prepared': 'still missing: {what}',
  'wait.prepared.ends': 'k3s {version} and its settings are in place',
  'wait.order': 'running {kind}',
  'wait.order.silent': 'its Drover agent became unreachable while running {kind}',
  'wait.order.ends': 'its Drover agent reports the result and its new state',
  'wait.witness': 'testing its new firewall rules: connections from {witnesses} to {ports}',
  'wait.witness.ends':
    'every port has been reached from outside (otherwise the host rolls back to its old rules within {seconds} s)',
  'wait.unread': "can't read the firewall on {host}: {why}",
  'wait.unread.ends': 'its Drover agent can read it again',
  'wait.doubt.ends': 'you have found out why and retry the run, which tests the rules again',
  'wait.ca-awaited':
    "it doesn't report its cluster CA yet; hosts that join need it, so that their token can't reach another machine",
  'wait.ca-awaited.ends':
    'k3s is up there and its Drover agent reports the CA, usually a few seconds after the API responds',
  'wait.ca':
    "it has another cluster CA than the servers before it; until that's cleared up no host joins, since its token could reach the wrong one",
  'wait.ca.ends':
    'all servers have the same CA (if you replaced it, run systemctl restart k3s on each server in turn)',
  'wait.server-first':
    'k3s restarts on {server} first: an agent must not be newer than its API servers, and picks up their settings when it starts',
  'wait.server-first.ends': 'k3s runs on {server} with the new version and settings',
  'wait.window': 'k3s {version} waits for the upgrade window ({window}, {timeZone})',
  'wait.window.renew': 'new certificates wait for the upgrade window ({window}, {timeZone})',
  'wait.window.ends': 'the window opens on {opens}',
  'wait.upgraded': "its Node isn't Ready with k3s {version} yet",
  'wait.upgraded.ends': "it's Ready and shows {version}",
  'wait.pods': "pods that were ready before its upgrade aren't now: {pods}",
  'wait.pods.unknown': "it can't ask the API yet whether its pods are ready again",
  'wait.pods.ends': "they're ready again, or have been deleted",
  'wait.member': "its etcd member isn't voting yet",
  'wait.member.ends': "it's a voter, is healthy and knows a leader",
  'wait.quorum':
    'a restart now would leave {left} of {voters} voters, and it takes {quorum}; not voting: {others}',
  'wait.quorum.leave':
    'removing it now would leave {left} of {voters} voters, and it takes {quorum}; not voting: {others}',
  'wait.leave.offline': {
    text: 'its Drover agent is unreachable, and nothing else can uninstall k3s there: bring the host back, or add it to the spec again and apply',
    ...IF_HOST_IS_LOST,
  },
  'wait.lost-quorum': "too few servers report a vote for etcd's quorum",
  'wait.lost-quorum.ends': {
    text: 'enough of these hosts are back',
    ...orElse`. If they are permanently lost, restore the cluster: ${RESTORE_WITHOUT}`,
  },
  'wait.quorum.ends': 'all other etcd members are voting',
  'wait.finding.ends': "that's fixed: {step}",
} satisfies Catalog
