/** Messages used only in events. The web page receives events as text, so it doesn't include these. */
export const EVENT_MESSAGES = {
  'cluster.restored':
    'cluster {cluster} has been restored from snapshot {snapshot}: {was} objects in the snapshot, {now} now',
  'cluster.released': 'cluster {cluster} is no longer managed by Drover; k3s keeps running on its hosts',
  'cluster.rotated': 'Drover has replaced {what} of cluster {cluster}',
  'cluster.deleted': 'cluster {cluster} has been deleted; its hosts are free',
  'snapshot.copied':
    'the coordinator has backed up snapshot {name} of {cluster} ({bytes} bytes) and verified the backup',
  'snapshot.copy-dropped': 'the backup of snapshot {name} of {cluster} was removed: {why}',
  'order.sent': '{kind} sent to {host}',
  'order.done': '{kind} done on {host} in {seconds} s',
  'order.failed': '{kind} failed on {host}: {message}',
  'order.refused': '{host} refused {kind}: {message}',
  'order.abandoned': '{kind} on {host} was abandoned: {why}',
  'order.overtaken':
    '{kind} withdrawn before {host} started it: another membership change has to finish first',
  'schedule.done': 'on {host}, schedule {schedule} took the snapshot planned for {planned}',
  'schedule.failed':
    "on {host}, schedule {schedule} didn't take the snapshot planned for {planned}: {message}",
  'schedule.pruned':
    'on {host}, schedule {schedule} removed its snapshot of {planned}: there are newer good ones',
  'schedule.prune-failed':
    "on {host}, schedule {schedule} couldn't remove its snapshot of {planned}: {message}",
  'schedule.tidied': 'on {host}, removed old data that Drover had kept from earlier changes: {names}',
  'schedule.tidy-failed':
    "on {host}, couldn't remove old data that Drover had kept from earlier changes: {message}",
  'token.made': '{who} created API token {id} for {name}, with the role {role}',
  'token.ended': 'API token {id} of {name} no longer works: {why}',
} as const
