/** Message templates for events about hosts, and about the execution of a plan and its steps. */
export const RUN_MESSAGES = {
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
  'run.asks.new': "{kind} on {host} isn't in the approved plan",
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
  'repair.begun':
    '{host} has been gone for {minutes} min, so Drover replaces it, as repair in the spec of {cluster} says',
  'repair.blocked':
    "{host} has been gone for {minutes} min, but Drover can't replace it automatically: {why}",
  'renewal.begun':
    'certificates of k3s in cluster {cluster} expire on {date}, so Drover renews them: the upgrade window is open',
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
    '{host} has the same machine-id as {other}, so it was cloned from a template; give it its own with systemd-machine-id-setup',
  'host.reinstalled':
    '{host} looks like {other} after a reinstall: to keep the name, use drover join-command --replace {other}',
  'host.rolled-back':
    '{host} came back with an older journal: its disk was rolled back. Drover uses what the host reports now; to acknowledge this, run drover approve host {host}',
} as const
