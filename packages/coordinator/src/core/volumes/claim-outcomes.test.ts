import { describe, expect, it } from 'vitest'
import { decideClaim, outcomeOfLostClaim, withConsent } from './claim-outcomes.ts'
import { describeClaimOutcomes } from './describe-outcomes.ts'

const BACKUP = { snapshot: '0123456789abcdef', at: 5, bytes: 2e9 }
const LOST = { name: 'shop/db', backup: BACKUP, isLastFull: false, host: 'two' }
const RESTORED = { claim: 'shop/db', outcome: 'restored', host: 'two', backup: { id: '01234567', at: 5 } }
const EMPTY = { claim: 'shop/db', outcome: 'empty', host: 'two' }
const UNKNOWN = { claim: 'shop/db', outcome: 'unknown' }
const KEPT = { claim: 'shop/db', outcome: 'kept', host: 'two' }

describe('the planned outcome of a lost claim', () => {
  it.each([
    ['with a backup', {}, null, RESTORED],
    ['with a backup, while others are unknown', {}, 'a fetch fails', RESTORED],
    ['without a backup', { backup: undefined }, null, EMPTY],
    ['whose backups are unknown', { backup: undefined }, 'a fetch fails', UNKNOWN],
    ['that fits nowhere', { host: undefined }, null, UNKNOWN],
  ])('%s', (...[, change, uncertainty, expected]) =>
    expect(outcomeOfLostClaim({ ...LOST, ...change }, uncertainty)).toMatchObject(expected),
  )
})

it('dates the loss of a volume that has shrunk by the backup that will be restored', () => {
  const claims = [outcomeOfLostClaim({ ...LOST, isLastFull: true }, null)]
  expect(describeClaimOutcomes({ claims, isListed: true }, 7 * 3_600_000 + 5)).toEqual([
    expect.stringContaining('00:00:00 UTC, 7 h ago, and is restored on two. It has shrunk'),
  ])
})

describe('an approval', () => {
  it.each([
    [RESTORED, { isAdmin: true, startsEmpty: false }, undefined],
    [RESTORED, { isAdmin: false, startsEmpty: true }, 'drover volume restore home shop/db'],
    [EMPTY, { isAdmin: true, startsEmpty: false }, 'drover volume restore home shop/db --empty'],
    [EMPTY, { isAdmin: false, startsEmpty: true }, 'drover volume restore home shop/db --empty'],
    [EMPTY, { isAdmin: true, startsEmpty: true }, undefined],
    [KEPT, { isAdmin: false, startsEmpty: false }, undefined],
  ])('of %j with %j leaves the command %s', (outcome, consent, command) =>
    expect(withConsent(outcome, 'home', consent).command).toBe(command),
  )
})

describe('what happens next to a claim', () => {
  const SEEN = {
    exists: true,
    isLost: true,
    backup: { isDump: false, isFetched: true },
    uncertainty: null,
    isRecreated: false,
    canBindFolder: false,
  }
  const GONE = { exists: false, isLost: false }
  const DUMP = { isDump: true, isFetched: true }

  it.each([
    ['its backup is here', RESTORED, {}, 'begin'],
    ['its backup is on its way', RESTORED, { backup: { isDump: false, isFetched: false } }, 'fetch'],
    ['it turns out to have a backup', UNKNOWN, {}, 'begin'],
    ['it may still have a backup', UNKNOWN, { backup: undefined, uncertainty: 'a fetch fails' }, 'fetch'],
    ['it turns out to have none, and nobody has agreed', UNKNOWN, { backup: undefined }, 'left'],
    ['its backup is gone since the plan', RESTORED, { backup: undefined }, 'left'],
    ['an empty start is agreed', EMPTY, { backup: undefined }, 'begin'],
    ['it is newer than the snapshot', RESTORED, { ...GONE, isRecreated: true }, 'begin'],
    [
      'it is newer than the snapshot, with a dump',
      RESTORED,
      { ...GONE, isRecreated: true, backup: DUMP },
      'left',
    ],
    ['it has been deleted', RESTORED, GONE, 'done'],
    ['it is kept', KEPT, { isLost: false }, 'done'],
    ['it is kept, and newer than the snapshot', KEPT, { ...GONE, canBindFolder: true }, 'begin'],
    ['it is kept, newer than the snapshot, and nothing describes it', KEPT, GONE, 'left'],
  ])('if %s', (...[, outcome, change, expected]) => {
    const decision = decideClaim(outcome, 'home', { ...SEEN, ...change })
    expect(decision.result ?? decision).toBe(expected)
  })
})
