import { type Catalog, NO_ACTION } from './definition.ts'

const AGAIN = 'drover restore {cluster} -n {namespace} --snapshot {snapshot}'

/** Messages about restoring one namespace. */
export const NAMESPACE_MESSAGES = {
  'step.namespace.read': 'read the namespace {namespace} from snapshot {snapshot} in an isolated k3s',
  'step.namespace.restore.first': 'create what {namespace} lacks of its Secrets, Services and other settings',
  'step.namespace.restore.final':
    'create what {namespace} lacks of its workloads and other objects, and wait for them',
  'step.namespace.restore.irreversible': 'the objects stay until you delete them',
  'why.namespace.restore': '{who} asked to restore the namespace',
  'namespace.restored': 'restored the namespace {namespace} in cluster {cluster} from snapshot {snapshot}',

  'finding.namespace-snapshot': {
    text: 'the objects are those of {age} ago, from snapshot {snapshot}',
    fix: NO_ACTION,
  },
  'finding.namespace-recreated': {
    text: '{namespace} was created again {since} ago, so this plan skips the snapshots since then. To use the newest of them, run drover restore {cluster} -n {namespace} --latest',
    fix: 'approve this plan only if you want the objects from before',
  },
  'finding.namespace-created': { text: 'creates {objects}', fix: NO_ACTION },
  'finding.namespace-outside': {
    text: 'creates outside the namespace, because it needs them: {objects}',
    fix: NO_ACTION,
  },
  'finding.namespace-rights': {
    text: 'creates {object}, which {note}',
    fix: 'approve this plan only if nobody has taken these rights away on purpose',
  },
  'finding.namespace-address-taken': {
    text: 'creates {object} with another address, because {note}',
    fix: 'update whatever uses the old one, also in your manifests',
  },
  'finding.namespace-new-token': {
    text: 'creates {objects} with a new token, because the old one ended with its ServiceAccount',
    fix: 'give the new token to the clients outside the cluster',
  },
  'finding.namespace-exists': { text: 'leaves what exists: {objects}', fix: NO_ACTION },
  'finding.namespace-differs': {
    text: 'leaves what exists with other data than in the snapshot: {objects}. A password that was generated again may not open the restored data',
    fix: `to get the earlier one, delete it with kubectl, run ${AGAIN}, and restart its pods`,
  },
  'finding.namespace-other-release': {
    text: "leaves out Helm's earlier history, because the release was installed or upgraded since: {objects}",
    fix: NO_ACTION,
  },
  'finding.namespace-owned': { text: 'leaves to their controllers: {objects}', fix: NO_ACTION },
  'finding.namespace-stays-finished': {
    text: "creates as finished, and doesn't run again: {objects}",
    fix: NO_ACTION,
  },
  'finding.namespace-suspended': {
    text: "creates {object} suspended. It hadn't finished in the snapshot, but the data may already have its result",
    fix: 'to run it, once the restore is done: {command}',
  },
  'finding.namespace-suspended.more': { text: 'also creates suspended: {objects}', fix: NO_ACTION },
  'finding.namespace-task': {
    text: 'leaves out {object}, because it is a one-time task that would run again',
    fix: `to run it again: ${AGAIN} --start {task}`,
  },
  'finding.namespace-task.more': { text: 'also leaves out these one-time tasks: {objects}', fix: NO_ACTION },
  'finding.namespace-no-api': {
    text: "can't create these, because the cluster lacks their CRD or its version: {objects}",
    fix: `install it first, or afterwards and then run ${AGAIN}`,
  },
  'finding.namespace-unreadable': {
    text: "can't read these kinds from the snapshot, probably because they need a conversion webhook: {objects}",
    fix: 'apply their manifests again after the restore',
  },
  'finding.namespace-claim-empty': {
    text: '{claim} has no backup, so its pods start on an empty volume',
    fix: 'approve this plan only if they can do without the data',
  },
  'finding.namespace-volume-reused': {
    text: '{claim} gets its retained volume {volume} back, with its data as it was when the claim was deleted',
    fix: NO_ACTION,
  },
  'finding.namespace-volume-passed-over': {
    text: '{claim} gets its backup, and not its retained volume {volume}, because {reason}. That volume stays as it is',
    fix: 'approve this plan only if that volume has no newer data that you need',
  },
  'finding.namespace-claim-replaced': {
    text: "{claim} was created again, and gets the earlier claim's data in place of what it has now",
    fix: 'approve this plan only if you want the earlier data',
  },
  'finding.namespace-claim-left': {
    text: 'leaves the data of {claims} as it is',
    fix: 'to restore that too, run drover volume restore {cluster} {names}',
  },

  // Only stored plans have these.
  'finding.namespace-new-address': {
    text: 'creates {objects} with a new cluster IP or node port, because another Service has the old one',
    fix: NO_ACTION,
  },
  'finding.namespace-finished': { text: "doesn't run again what had finished: {objects}", fix: NO_ACTION },
  'finding.namespace-claim-retained': {
    text: '{claim} has no backup, but its volume {volume} still exists. Its pods wait until you free that volume for it',
    fix: NO_ACTION,
  },
  'finding.namespace-volume-retained': {
    text: 'the earlier volume {volume} of {claim} still exists, and may have newer data than the backup. It stays as it is',
    fix: NO_ACTION,
  },
} satisfies Catalog
