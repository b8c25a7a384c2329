/** Messages about older Drover agents and API clients. */
export const COMPATIBILITY_MESSAGES = {
  'finding.agent-too-old': 'the Drover agent on {host} is too old for {what}',
  'agent-too-old.step': 'the step {step}',
  'agent-too-old.rotation': 'replacing {what}',
  'api-level.set': '{who} set the default API level to {level}',
  'api-level.token': '{who} set the API level of token {id} to {level}',
} as const

/** The remedy for each compatibility finding. */
export const COMPATIBILITY_FIXES = {
  'finding.agent-too-old':
    'to update it, run drover join-command, then run the command that it prints on {host}; k3s keeps running',
} as const
