/** Plan messages about hosts that change their role. */
export const ROLE_CHANGE_MESSAGES = {
  'outline.promote': 'promotes {hosts} to {servers}',
  'outline.demote': 'demotes {hosts} to {agents}',
  'finding.role-change':
    '{host} is drained, leaves the cluster and joins again with the role {role}; labels, taints and annotations added to its Node outside the spec are lost',
  'finding.role-change.volumes':
    'these local volumes stay on {host}, and their pods are down until it has joined again: {volumes}',
  'finding.role-change.old-agent':
    "the Drover agent on {host} is too old to keep local volumes and container images during a role change, or to delete a server's snapshots",
  'finding.role-change.sqlite': "{host} can't hand its data to another server while it is in SQLite",
  'wait.role-change': 'it changes its role once the Node of {other} is Ready',
  'why.role-change': '{host} joins again with the role {role}',
} as const

/** The remedy for each finding about a role change. */
export const ROLE_CHANGE_FIXES = {
  'finding.role-change': 'to keep labels and taints, set them under nodes in the spec',
  'finding.role-change.volumes': 'approve when those pods can be down for a few minutes',
  'finding.role-change.old-agent':
    'to update it, run drover join-command, then run the command that it prints on {host}; k3s keeps running',
  'finding.role-change.sqlite': 'set datastore to etcd in the spec',
} as const
