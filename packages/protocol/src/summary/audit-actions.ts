import type { AuditEntry } from '../resources/audit.ts'
import type { RouteName, ROUTES } from '../routes/table.ts'

/** The routes called by users that change state or return a secret. */
type AuditedRoute = {
  [K in RouteName]: (typeof ROUTES)[K] extends
    | { readonly right: 'ticket' }
    | { readonly method: 'GET'; readonly right: 'public' | 'read' }
    ? never
    : K
}[RouteName]

/**
 * The audit log phrase for each route, with `#` standing for its target. Null means that the route is not
 * logged.
 */
const AUDIT_ACTIONS: Readonly<Record<AuditedRoute, string | null>> = {
  'host.approve': 'approve the host #',
  'host.admit': 'approve several hosts',
  'host.remove': 'remove the host #',
  'host.replace': 'plan to replace #',
  'cluster.recover': 'plan to recover #',
  'host-label.update': 'change the labels of #',
  'cluster.check-network': 'check the network of #',
  'cluster.forecast': 'plan a spec for #',
  'cluster.adopt': 'write a spec from the running k3s of #',
  'cluster.delete': 'plan to delete #',
  'os-update.plan': 'plan OS updates for #',
  'volume.backup': 'back up volumes of #',
  'volume.restore': 'plan to restore volumes of #',
  'volume.move': 'plan to move volumes of #',
  'volume.files': 'list the backed-up files of #',
  'volume.download': 'download backed-up files of #',
  'volume.restore-file': 'restore a file of #',
  'volume.accept': 'accept the loss of data in #',
  'volume.delete-backups': 'delete the backups of #',
  'cluster.rotate': 'plan a rotation for #',
  'cluster.kubeconfig': 'request the kubeconfig of #',
  'maintenance.drain': 'plan to drain hosts of #',
  'maintenance.uncordon': 'plan to uncordon hosts of #',
  'maintenance.shutdown': 'plan to shut down #',
  'maintenance.reboot': 'plan to reboot hosts of #',
  'maintenance.reboot-many': 'start a rollout of reboots',
  'maintenance.declare-off': 'declare the host # off',
  'maintenance.undo-declare-off': 'withdraw the declaration that the host # is off',
  'maintenance.reboot-host': 'reboot the host #',
  'kubeconfig.issue': 'issue a kubeconfig of #',
  'kubeconfig.revoke': 'revoke the personal kubeconfig #',
  'relay.api': 'open a stream to the Kubernetes API on #',
  'relay.ssh': 'open a stream to sshd on #',
  'secret.set': 'store the secret #',
  'secret.delete': 'delete the secret #',
  'condition.mute': 'mute the condition #',
  'condition.unmute': 'unmute the condition #',
  'condition.check': null,
  'backup-host.set': 'change the hosts that store backups',
  'forecast.approve': 'approve plan #',
  'forecast.save-text': 'save the text of plan #',
  'forecast.discard': 'discard plan #',
  'rollout.create': 'plan a rollout',
  'rollout.add': 'add specs to rollout #',
  'rollout.approve': 'approve rollout #',
  'rollout.pause': 'pause rollout #',
  'rollout.resume': 'resume rollout #',
  'rollout.skip': 'remove clusters from rollout #',
  'rollout.cancel': 'stop rollout #',
  'template.plan': 'plan the template #',
  'template.plan-clusters': null,
  'template.approve': 'accept the broken boxes of template #',
  'template.delete': 'delete the template #',
  'template.set-secret': 'store the shared secret #',
  'template.delete-secret': 'delete the shared secret #',
  'template.replace-box': 'plan to replace box #',
  'run.cancel': 'stop #',
  'run.pause': 'pause #',
  'run.resume': 'resume #',
  'run.retry': 'retry #',
  'run.dialled': 'report ports that were reached for #',
  'coordinator.delete': 'forget the coordinator #',
  'recovery-key.list': null,
  'recovery-key.create': 'create a recovery key',
  'recovery-key.add': 'add the recovery key #',
  'recovery-key.remove': 'remove the recovery key #',
  'archive.manifest': null,
  'archive.download': 'download the encrypted backup #',
  'agent-update.start': 'update Drover agents',
  'agent-update.key': 'set the release key',
  'agent-update.policy': 'change the policy for agent updates',
  'token.make': 'create a join command',
  'token.revocation': null,
  'token.revoke': 'revoke the token #',
  'access.make': 'create an API token for #',
  'access.rotate': 'rotate their own token',
  'access.end': 'revoke their own token',
  'artifact.import': 'import the file #',
  'artifact.prefetch': 'download a k3s release in advance',
  'artifact.remove': 'remove the file #',
  'snapshot.take': 'take a snapshot of #',
  'snapshot.delete': 'plan to delete the snapshot #',
  'snapshot.restore': 'plan to restore #',
  'copy.download': 'download the snapshot #',
  'copy.delete': 'delete the backup of #',
  'recovery.announce': null,
  'recovery.lost': 'declare servers lost',
  'namespace.restore': 'plan to restore the namespace #',
  'namespace.progress': null,
  'drill.start': 'start a restore drill of #',
  'etcd.defrag': 'defragment etcd of #',
  'recovery.confirm': 'confirm the restore of the coordinator',
  'receiver.add': 'add the notification channel #',
  'receiver.test': 'test the notification channel #',
  'receiver.remove': 'remove the notification channel #',
  'retention.prune': 'prune all backups',
  'retention.prune-cluster': 'prune the backups of #',
  'target.add': 'add the backup target #',
  'target.update': 'update the backup target #',
  'target.test': 'test the backup target #',
  'target.remove': 'remove the backup target #',
  'spec.check': null,
  'session.link': 'create a link to the web page',
  'session.begin': 'sign in',
  'session.input': null,
  'session.end': 'sign out',
}

/** Returns a route's audit log phrase, or null if the route is not logged. */
export const auditActionOf = (route: string): string | null =>
  Object.hasOwn(AUDIT_ACTIONS, route) ? AUDIT_ACTIONS[route as AuditedRoute] : null

const IRREGULAR_PAST_TENSE: Readonly<Record<string, string>> = {
  plan: 'planned',
  retry: 'retried',
  stop: 'stopped',
  take: 'took',
  write: 'wrote',
}

/** Formats an audit entry's action, such as `approved plan …` or `tried to approve plan …`. */
export const formatAuditAction = ({
  what,
  on,
  outcome,
}: Pick<AuditEntry, 'what' | 'on' | 'outcome'>): string => {
  const action = (auditActionOf(what) ?? `call ${what} #`).replace(/(?: for)? #/, (placeholder) =>
    on === '' ? '' : `${placeholder.slice(0, -1)}${on}`,
  )
  if (outcome !== 'done') return `${outcome === 'asked' ? 'asked' : 'tried'} to ${action}`
  return action.replace(/^\w+/, (verb) => IRREGULAR_PAST_TENSE[verb] ?? `${verb.replace(/e$/, '')}ed`)
}
