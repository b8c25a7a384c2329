import type { Catalog } from './definition.ts'

const REPORT_A_BUG = 'nothing is sent; this is a bug in Drover, so please report it with this plan'

/** Findings about a plan that breaks an invariant, or that the planner can't complete. */
export const INVARIANT_MESSAGES = {
  'finding.wrong-aside': {
    text: '{host} would have its data moved to a rollback copy, although that data is current, or the first server has nothing to replace it yet',
    fix: REPORT_A_BUG,
  },
  'finding.wrong-claim': {
    text: '{host} would join the restored cluster with data from before the restore',
    fix: REPORT_A_BUG,
  },
  'finding.two-clusters': {
    text: '{host} would start in the restored cluster while {other} is still running the old one',
    fix: REPORT_A_BUG,
  },
  'finding.no-plan': {
    text: "Drover can't plan cluster {cluster}: {message}",
    fix: REPORT_A_BUG,
    condition: { type: 'MatchesSpec', reason: 'PlanningFailed' },
  },
  'finding.unasked-removal': {
    text: '{host} would be removed from the cluster, but nobody asked for that',
    fix: REPORT_A_BUG,
  },
  'finding.removal-quorum': {
    text: 'removing the etcd member of {host} would leave {left} of {voters} members that can vote, and it takes {quorum}',
    fix: REPORT_A_BUG,
  },
  'finding.two-changes': {
    text: 'two servers would change at once: {a} and {b}',
    fix: REPORT_A_BUG,
  },
  'finding.unsettled': {
    text: 'the planner still has no complete plan after {rounds} rounds',
    fix: REPORT_A_BUG,
  },
  'finding.second-init': {
    text: '{host} would create cluster {cluster} a second time: it has already run on {other}',
    fix: REPORT_A_BUG,
  },
  'finding.two-seeds': {
    text: '{host} would create cluster {cluster}, but {other} is already set to do that',
    fix: REPORT_A_BUG,
  },
  'finding.not-reachable': {
    text: '{host} would get {kind} although it is unreachable, its last report is old, or another machine is using its key',
    fix: REPORT_A_BUG,
  },
  'finding.agents-first': {
    text: '{host}, a server of cluster {cluster}, would be removed while {agent} is still a member',
    fix: REPORT_A_BUG,
  },
  'finding.not-first-last': {
    text: '{host} would join before {seed} is up',
    fix: REPORT_A_BUG,
  },
  'finding.has-route': {
    text: '{host} would get a default route, although it may already have one',
    fix: REPORT_A_BUG,
  },
  'finding.unasked-restore': {
    text: '{host} would have its data replaced by a snapshot, but nobody asked for that',
    fix: REPORT_A_BUG,
  },
  'finding.unwitnessed': {
    text: '{host} would keep firewall rules that nothing has tested from outside',
    fix: REPORT_A_BUG,
  },
  'finding.two-firewalls': {
    text: 'new firewall rules would be tested on two servers at once: {a} and {b}',
    fix: REPORT_A_BUG,
  },
  'finding.to-etcd-wrong': {
    text: "{kind} on {host} would move data to etcd that isn't the first server's SQLite data, or is already in etcd",
    fix: REPORT_A_BUG,
  },
  'finding.to-etcd-uncopied': {
    text: '{kind} on {host} would make k3s move its SQLite data to etcd without a rollback copy',
    fix: REPORT_A_BUG,
  },
  'finding.to-etcd-no-snapshot': {
    text: 'there is no snapshot of {host} from before its move to etcd',
    fix: REPORT_A_BUG,
  },
  'finding.early-join': {
    text: "{host} would join etcd while {other} isn't voting",
    fix: REPORT_A_BUG,
  },
  'finding.join-api-down': {
    text: "{host} would join etcd while the API isn't responding",
    fix: REPORT_A_BUG,
  },
  'finding.promoter': {
    text: '{host} would promote {member} to voter without being one itself',
    fix: REPORT_A_BUG,
  },
  'finding.quorum': {
    text: 'stopping {host} would leave {left} of {voters} etcd voters, and it takes {quorum}',
    fix: REPORT_A_BUG,
  },
} satisfies Catalog
