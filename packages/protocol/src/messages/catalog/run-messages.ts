import type { Catalog } from './definition.ts'

/** Messages about runs, events and logs. */
export const RUN_MESSAGES = {
  // Runs and hosts.
  'run.started': 'run started: {who} approved plan {forecast}',
  'run.done': 'run done in {seconds} s (steps: {actions})',
  'run.done.without':
    'run done in {seconds} s (steps: {actions}) without unreachable hosts: {hosts}; they catch up when they reconnect',
  'run.catches-up': 'reconnected and catching up on run {run}: {hosts}',
  'run.cancelled': 'run cancelled by {who}',
  'run.paused': 'run paused by {who}',
  'run.resumed': 'run resumed',
  'run.resumed.force': 'run resumed; {host} is drained by force',
  'run.back': 'to roll back to k3s {have}, set k3s.version to {have} in the spec and apply it',
  'run.back.snapshot':
    'to roll back to k3s {have}, run `drover restore {cluster} --snapshot {snapshot} --with-k3s`',
  'run.superseded': 'replaced by a newer approval',
  'run.replaces-request':
    'this replaces the unfinished {kind} of run {run}. Start that again afterwards, if it is still needed',
  'run.asks.new': "{kind} on {host} isn't in the approved plan",
  'run.asks.new-plan': 'another run has changed the cluster, and the new plan needs a review: {why}',
  'run.asks.after-failed': 'run {run}, which went first, has failed',
  'run.asks.after-cancelled': 'run {run}, which went first, was cancelled',
  'run.planned-again': 'the run continues with plan {forecast}, because another run went first',
  'wait.run': 'run {run} goes first',
  'wait.run.ends': 'that run has ended',
  'run.limit': 'that is the approved limit',
  'run.asks.again': '{kind} failed on {host} (attempts: {failed}): {message}',
  'run.asks.undone': "{kind} was done on {host} but didn't last (attempts: {done})",
  'run.asks.wait': '{reason}; gave up waiting after {seconds/duration}',
  'run.asks.tolerance':
    'the cluster tolerates fewer server failures than planned: {now} instead of {forecast}',
  'run.asks.tolerance.silent':
    'the cluster tolerates fewer server failures than planned: {now} instead of {forecast}, because {hosts} does not respond',
  'witness.reached': '{witnesses} reached {host} on {ports} through its new firewall rules',
  'host.enrolled': '{host} enrolled from {address}',
  'host.online': '{host} connected',
  'host.stopped.distress':
    '{host} is back after an unclean stop at about {time}. Its journal last showed {signs}. For more, run: drover logs {host} --kernel --previous',
  'host.stopped.silently':
    '{host} is back after an unclean stop at about {time}. Its journal showed no error before that, which suggests a power cut, a reset or a sudden freeze. To see it, run: drover logs {host} --kernel --previous',
  'host.stopped.no-journal':
    "{host} is back after a reboot that Drover didn't start, and has no journal from before it. To keep one, run this on it: sudo mkdir -p /var/log/journal && sudo journalctl --flush",
  'distress.panic': 'a kernel or hardware error ({line})',
  'distress.io': 'I/O errors ({line})',
  'distress.memory': 'a lack of memory ({line})',
  'distress.power': 'too low a voltage ({line})',
  'distress.heat': 'overheating ({line})',
  'distress.hang': 'a hang ({line})',
  'address-move.begun':
    'the address of {hosts} has changed, so Drover updates {cluster}, as network.followAddresses in its spec says',
  'address-move.blocked':
    "the address of {hosts} has changed, but Drover can't follow it automatically: {why}",
  'repair.begun':
    '{host} has been gone for {minutes} min, so Drover replaces it, as repair in the spec of {cluster} says',
  'repair.blocked':
    "{host} has been gone for {minutes} min, but Drover can't replace it automatically: {why}",
  'renewal.begun':
    'certificates of k3s in cluster {cluster} expire on {date}, so Drover renews them: the upgrade window is open',
  'renewal.restarts':
    'certificates of k3s on {host} expire on {date}, so Drover restarts k3s there to renew them; pods keep running',
  'renewal.blocked':
    "certificates of k3s in cluster {cluster} expire on {date}, but Drover can't renew them automatically: {why}",
  'host.offline': '{host} disconnected',
  'host.removed': '{host} was removed',
  'host.approved': '{host} was approved by {who}',
  'host.clone':
    'another machine is using the key of {host}, so neither gets any steps; stop the clone or give it its own key, then run drover approve host {host}',
  'host.clone.gone':
    '{who} confirmed that the clone of {host} is gone: steps go to the machine that is connected',
  'host.same-machine':
    '{host} has the same machine-id as {other}, so it was cloned from a template; to give it its own, run this there and reboot: sudo rm -f /var/lib/dbus/machine-id && systemd-id128 new | sudo tee /etc/machine-id',
  'host.reinstalled':
    '{host} looks like {other} after a reinstall: to keep the name, use drover join-command --replace {other}',
  'host.replaces':
    'this host is {other} after a reinstall: to give it that place, run drover replace host {other}',
  'host.leftover-k3s':
    "{host} isn't free: it still has the k3s and the data of {cluster}. If you no longer need that data, run `sudo {uninstall}` there",
  'host.rolled-back':
    '{host} came back with an older journal: its disk was rolled back. Drover uses what the host reports now; to acknowledge this, run drover approve host {host}',

  // Used only in events.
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
  // Only earlier releases have stored these two.
  'schedule.done': 'on {host}, schedule {schedule} took the snapshot planned for {planned}',
  'schedule.pruned':
    'on {host}, schedule {schedule} removed its snapshot of {planned}: there are newer good ones',
  'schedule.failed':
    "on {host}, schedule {schedule} didn't take the snapshot planned for {planned}: {message}",
  'schedule.prune-failed':
    "on {host}, schedule {schedule} couldn't remove its snapshot of {planned}: {message}",
  'schedule.tidied': 'on {host}, removed old data that Drover had kept from earlier changes: {names}',
  'schedule.tidy-failed':
    "on {host}, couldn't remove old data that Drover had kept from earlier changes: {message}",
  'token.made': '{who} created API token {id} for {name}, with the role {role}',
  'token.ended': 'API token {id} of {name} no longer works: {why}',

  // Gaps in a component's logs.
  'log.dropped':
    'the journal on {host} dropped lines of k3s here, because they came too fast (lines: {count})',
  'log.begins.boot': 'the journal on {host} begins here: it is lost at each reboot',
  'log.begins.age': 'the journal on {host} begins here',
  'log.begins.file':
    "containerd's log on {host} begins here: older lines are in other files in /var/lib/rancher/k3s/agent/containerd",
  'log.more': 'there are older lines on {host}, which are left out here',
  'log.silent': 'its Drover agent is unreachable',
  'log.late': "its Drover agent didn't answer within {seconds} s",
} satisfies Catalog
