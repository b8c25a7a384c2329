/** Messages about a coordinator whose database was restored and is older than its hosts' state. */
export const RECOVERY_MESSAGES = {
  'step.tokens.read': 'read the tokens of {cluster}, encrypted for the coordinator',
  'why.tokens.read': "the coordinator doesn't have the tokens that {host} uses",
  'run.paused.restore':
    "it was open in the backup that the coordinator's database is from, and may have ended or been cancelled since",
  'recovery.restored': "the coordinator's database was restored from a backup",
  'recovery.detected': "the coordinator's database is out of date: {host} has seen a later state",
  'recovery.confirmed': '{who} confirmed the restore of the coordinator',
  'recovery.tokens-taken': 'the coordinator took the tokens of {cluster} from {host}',
  'recovery.servers-lost': '{who} declared {hosts} permanently lost',
  'why.takeover': '{host} refuses the old coordinator once it has accepted an order from this one',
  'finding.superseded':
    'another coordinator has taken over at {address}, so this one has stopped changing clusters and backups',
  'finding.takeover-waits':
    "the old coordinator may still control {cluster}, so this one doesn't change it until {needed} of these servers accept it: {hosts}",
  'finding.artifact-missing':
    "the coordinator's cache has lost {name} ({kind}, {version}, {arch}), so a host that doesn't have it yet can't install it",
  'finding.restore-unconfirmed':
    "the coordinator's database is from a backup, so repair, catch-up, certificate renewal and pruning are off",
  'finding.tokens-unknown':
    "{host} uses a token or key of {cluster} that the coordinator doesn't have, so Drover doesn't change {cluster} until it has read the tokens from a running server",
  'finding.tokens-unreadable':
    "{host} uses a token or key of {cluster} that the coordinator doesn't have, and reading the tokens from {server} failed: {message}",
  'finding.tokens-old-agent':
    "{host} uses a token or key of {cluster} that the coordinator doesn't have, and the Drover agent on {server} is too old to report it",
  'finding.restored-later':
    "{host} has been through a snapshot restore of {cluster} that the coordinator's database doesn't know, and would refuse this plan",
  'finding.tokens-kept':
    '{cluster} already runs on {host}: it keeps its tokens, which Drover reads from a server',
} as const

/** The remedy for each coordinator recovery finding. */
export const RECOVERY_FIXES = {
  'finding.superseded':
    'stop this one with sudo systemctl disable --now drover-coordinator, or uninstall it. If it should be the coordinator instead, run sudo drover-coordinator promote && sudo systemctl restart drover-coordinator',
  'finding.takeover-waits':
    'drover recovery shows how to connect them, or to restore {cluster} without them. To go on without one that is permanently lost, run drover recovery lost HOST',
  'finding.artifact-missing':
    'drover artifacts import {name} --kind {kind} --version {version} --arch {arch}',
  'finding.restore-unconfirmed':
    'see how the hosts differ from the backup with drover recovery, then run drover recovery confirm',
  'finding.tokens-unknown':
    'make sure that a server is connected and runs k3s; Drover then reads them within seconds, and you can plan again',
  'finding.tokens-unreadable':
    'fix that on {server}, and run sudo systemctl restart drover-agent there; Drover then tries again',
  'finding.tokens-old-agent':
    'update it: run drover join-command and paste its output on {server}. Drover then reads the tokens automatically',
  'finding.restored-later':
    'once all servers are connected, apply the spec of {cluster} again; if one is lost, restore a newer backup of the coordinator, or run drover release cluster {cluster} --without HOST and adopt the cluster again; if {host} is left over from a deleted cluster, run sudo k3s-uninstall.sh there',
} as const
