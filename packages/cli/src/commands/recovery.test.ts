import type { CoordinatorRecovery } from '@drover/protocol'
import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import { expect, it } from 'vitest'

const [READ, CONFIRM] = ['GET /api/v1/recovery', 'POST /api/v1/recovery/confirmation']
const UNCONFIRMED: CoordinatorRecovery = {
  held: true,
  since: 0,
  detectedBy: null,
  confirmed: null,
  pausedRuns: [{ id: 'run-aaaaaaaaaaaaaaaa', cluster: 'home' }],
  differences: [{ host: 'node-1', what: 'k3s version', backup: 'v1.35.1+k3s1', now: 'v1.36.2+k3s1' }],
  unreported: ['node-2'],
  unknownClusters: [],
  needsPromotion: false,
  digest: 'a'.repeat(64),
}
const CONFIRMED: CoordinatorRecovery = {
  ...UNCONFIRMED,
  held: false,
  confirmed: { by: 'anna', at: 1 },
  differences: [],
  unreported: [],
}
const answers = { [READ]: UNCONFIRMED, [CONFIRM]: CONFIRMED }

it('`drover recovery` shows hosts that differ from the database backup, paused runs and the next step', async () => {
  const { code, said: message, sent } = await runCliCommand(['recovery'], { answers })
  expect([code, sent]).toEqual([0, [READ]])
  expect(message.out).toMatch(/node-1 +k3s version +v1\.35\.1\+k3s1 +v1\.36\.2\+k3s1/)
  for (const text of ['yet: node-2', 'drover cancel run-aaaaaaaaaaaaaaaa', 'drover recovery confirm'])
    expect(message.out).toContain(text)
})

it("`drover recovery confirm -o json` sends the shown report's digest and prints one JSON document", async () => {
  const {
    code,
    said: message,
    bodies,
  } = await runCliCommand(['recovery', 'confirm', '-o', 'json'], { answers, typed: 'y' })
  expect([code, bodies.at(-1), JSON.parse(message.out)]).toEqual([
    0,
    { digest: UNCONFIRMED.digest },
    CONFIRMED,
  ])
  expect(message.err).toContain('v1.35.1+k3s1')
})

it.each([
  { when: 'without an answer', argv: ['recovery', 'confirm'], report: UNCONFIRMED, exit: 3 },
  {
    when: 'when it is confirmed already',
    argv: ['recovery', 'confirm', '--yes'],
    report: CONFIRMED,
    exit: 0,
  },
])('`drover recovery confirm` sends no confirmation $when', async ({ argv, report, exit }) => {
  const { code, sent } = await runCliCommand(argv, { answers: { [READ]: report } })
  expect([code, sent]).toEqual([exit, [READ]])
})
