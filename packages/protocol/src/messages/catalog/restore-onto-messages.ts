/** Plan messages about restoring a cluster that has lost all its servers. */
export const RESTORE_ONTO_MESSAGES = {
  'finding.restore-onto.agent':
    'once {host} has fetched and checked the backup, its k3s agent and pods are stopped; it keeps its local volumes, images and Node',
  'finding.restore-onto.away':
    "can't reach {host}, so the restore finishes without it; it is connected to the new server when it comes back",
  'finding.restore-onto.endpoint': 'the API endpoint stays {endpoint}, but the only server is at {ip}',
  'finding.restore-onto.unfinished':
    "the restore of {cluster} onto {host} isn't finished, so this plan would start an empty cluster",
  'finding.restore-no-server':
    'no server of {cluster} is reachable, so this restore waits for {server}. If all servers are permanently lost, run this instead: {command}',
  'finding.restore-no-host':
    'no server of {cluster} is reachable, so this restore waits for {server}; no connected host can replace it',
  'why.snapshot.fetch.agent': 'the k3s agent on {host} keeps running until the backup is there',
  'why.restore-onto': '{host} becomes the server, and keeps its local volumes, images and k3s binary',
} as const

/** The remedy for each finding about a cluster that has lost all its servers. */
export const RESTORE_ONTO_FIXES = {
  'finding.restore-onto.agent': 'if your own spec file lists {host} under agents.names, remove it there',
  'finding.restore-onto.away':
    'if it is permanently lost, then after the restore run: drover replace host {host}',
  'finding.restore-onto.endpoint':
    'point that name or load balancer at {ip}, or change apiEndpoint in the spec afterwards',
  'finding.restore-onto.unfinished': 'run it again: drover restore {cluster} --latest --onto {host}',
  'finding.restore-no-server': 'approve this plan only if {server} is coming back',
  'finding.restore-no-host':
    'if all servers are permanently lost, add a host with drover join-command, and name it after --onto',
} as const
