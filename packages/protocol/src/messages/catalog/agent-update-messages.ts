/** Messages about updates of the Drover agent. */
export const AGENT_UPDATE_MESSAGES = {
  'step.agent.update': 'update the Drover agent to a signed release',
  'step.agent.rekey': 'pin the new release key',
  'step.agent.rekey.irreversible': 'only the new key or root on the host can change it again',
  'why.agent.update': 'a new release of the Drover agent was signed',
  'why.agent.rekey': 'the release key was rotated',
  'agent-update.progress': '{done} of {total|host} updated',
  'agent-update.busy': '{done} of {total|host} updated; waiting for the steps on {hosts} to end',
  'agent-update.left':
    "{done} of {total|host} updated. To see why {hosts} couldn't be: drover upgrade agents --dry-run",
  'agent-update.offline': 'waiting for {hosts} to connect',
  'agent-update.newer-rollout': 'rollout {other} updates its hosts instead',
  'agent-update.failed': "the Drover agent on {host} wasn't updated: {reason}",
  'agent-update.unusable': '{reason}. To sign again: drover upgrade agents',
  'agent-update.signed': '{who} signed the Drover agent {release}, until {until}',
  'agent-update.key': '{who} set the release key to {key}',
  'agent-update.policy': '{who} set the policy for agent updates to {policy}',
} as const
