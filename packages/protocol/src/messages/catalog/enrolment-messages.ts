/** Messages about long-lived join tokens and the labels of hosts. */
export const ENROLMENT_MESSAGES = {
  'finding.join-token-ends':
    'join token {id} expires on {date}, with {uses} left. To create the next one: {command}',
  'finding.join-token-creator-ends':
    'join token {id} stops working on {date}, when the last API token of its creator {name} (role {role}) expires',
  'finding.join-token-no-creator':
    'join token {id} is refused, because its creator {name} (role {role}) has no valid API token that can add hosts',
  'finding.join-token-old-pin':
    "the join command of token {id} no longer works, because the coordinator's TLS key has changed. To create the next one: {command}",
  'host.labelled': '{who} changed the labels of {host}: {changes}',
} as const

const REPLACE_IT =
  'put the new join command wherever the old one is stored, then run drover remove token {id}'
const RENEW_CREATOR =
  'give {name} a new API token with drover token create --name {name} --role {role} --for 365d, or revoke the join token with drover remove token {id}'

export const ENROLMENT_FIXES = {
  'finding.join-token-ends': REPLACE_IT,
  'finding.join-token-creator-ends': RENEW_CREATOR,
  'finding.join-token-no-creator': RENEW_CREATOR,
  'finding.join-token-old-pin': REPLACE_IT,
} as const
