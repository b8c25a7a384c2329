import { expect, it } from 'vitest'
import { formatAuditAction } from './audit-actions.ts'

it.each([
  ['host.approve', 'a', 'done', 'approved the host a'],
  ['forecast.approve', '$&', 'done', 'approved plan $&'],
  ['run.cancel', 'r', 'refused', 'tried to stop r'],
  ['access.make', 'ben', 'asked', 'asked to create an API token for ben'],
  ['access.make', '', 'done', 'created an API token'],
  ['of.a-newer-version', 'x', 'done', 'called of.a-newer-version x'],
] as const)(
  'formatAuditAction describes a call to %s with target %s and outcome %s in plain words',
  (...[what, on, outcome, words]) => expect(formatAuditAction({ what, on, outcome })).toBe(words),
)
