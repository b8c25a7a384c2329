import { RETRY } from '../remedy.ts'
import { type Catalog, fix } from './definition.ts'

/** Messages about what maintenance does to workloads. */
export const WORKLOAD_MESSAGES = {
  // The waits of a run.
  'wait.workloads': 'its workloads are not back yet: {what}',
  'wait.workloads.elsewhere': 'workloads of {host} have gone down during this run: {what}',
  'wait.workloads.ends':
    'they have as many ready pods as before (to skip this: drover retry {run} --skip-wait)',
  'wait.volumes': "its Longhorn volumes aren't healthy yet: {what}",
  'wait.volumes.ends': 'Longhorn has rebuilt them (to skip this: drover retry {run} --skip-wait)',
  'wait.workloads.reading': 'its workloads are being checked',
  'wait.workloads.unreadable': "its workloads can't be checked: {what}",
  'wait.workloads.reading.ends': 'a server has reported on them',
  'wait.workloads.shared': '{host} shares {what} with {others}',
  'wait.workloads.shared.ends': 'they are back (to skip this: drover retry {run} --skip-wait)',
  'run.skipped-wait': 'the run no longer waits for what depends on {hosts}',
  'finding.workloads-late': {
    text: "the workloads of {host} aren't back after {seconds/duration}, so run {run} has stopped: {what}",
    ...fix`fix that, then run ${RETRY}; or go on without them, which may take them down: drover retry {run} --skip-wait`,
  },
  'finding.volumes-late': {
    text: "the Longhorn volumes of {host} aren't healthy after {seconds/duration}, so run {run} has stopped: {what}",
    ...fix`see the rebuild with kubectl get replicas.longhorn.io -A, then run ${RETRY}; or go on with fewer copies of their data: drover retry {run} --skip-wait`,
  },
  'finding.workloads-unreadable': {
    text: "run {run} has stopped, because the workloads of {host} in {cluster} can't be checked: {what}",
    ...fix`find the cause with drover doctor {cluster}, then run ${RETRY}; or go on unchecked: drover retry {run} --skip-wait`,
  },

  // What a plan will interrupt.
  'finding.workloads.no-wait': {
    text: "Drover doesn't wait for the workloads of {cluster} between hosts, so all replicas of one may be down at once",
    fix: 'to wait, remove upgrade.workloadTimeoutMinutes from the spec and apply it',
  },
  'finding.interrupts.single': {
    text: 'these have only one ready pod, and are down until it is ready again: {names}',
    fix: 'run two replicas of what must stay up; if an operator, autoscaler or chart sets their number, change it there',
  },
  'finding.interrupts.together': {
    text: "these go down, because all their ready pods are on one host and can't move first: {names}",
    fix: 'spread their pods over several hosts, or approve when you can do without them',
  },
  'finding.interrupts.local-volume': {
    text: "pods of these use a local volume, so they can't run until their host is back: {names}",
    fix: 'approve when you can do without these pods',
  },
  'finding.interrupts.no-node': {
    text: 'pods of these have nowhere to go, because no other Node fits their selectors, affinity, tolerations and requests: {names}',
    fix: 'add a Node that fits, or approve when you can do without these pods',
  },
  'finding.interrupts.no-controller': {
    text: 'nothing would replace these pods, so the drain will stop at them: {names}',
    fix: 'delete them with kubectl delete pod, or give them a Deployment',
  },
  'finding.interrupts.budget': {
    text: 'PodDisruptionBudgets allow no disruption of these now, and stop the drain if that lasts: {names}',
    fix: 'run more replicas, or relax the budgets, in the operator, chart or repository that manages them; kubectl get pdb -A lists them',
  },
  'finding.interrupts.last-replica': {
    text: "Longhorn's instance-manager budget stops the drain of a host that has a volume's last healthy replica: {names}",
    fix: 'give each volume a replica on another host, or let its rebuild finish; kubectl get volumes.longhorn.io -A lists them',
  },
  'finding.interrupts.grace': {
    text: 'these may take long to shut down, and a drain waits at most 20 min: {names}',
    fix: 'nothing to do; if the run stops, retry it once the pods have ended',
  },
  'finding.interrupts.jobs': {
    text: 'these Jobs are running, and their pods will start again from the beginning: {names}',
    fix: 'nothing to do; to keep their progress, approve once they have ended',
  },
  'finding.interrupts.jobs-fail': {
    text: "these Jobs are running and won't be retried, because their backoff limit or pod failure policy doesn't allow it: {names}",
    fix: 'approve once they have ended, or create them again afterwards; kubectl get jobs -A lists them',
  },
  'finding.interrupts.omitted': {
    text: '{count|more workload} may be interrupted too',
    fix: 'to see those of one host, run drover reboot HOST --dry-run',
  },
} satisfies Catalog
