import type { Recovery } from '@drover/protocol'
import { run } from '@drover/test/kit/cli/run-command.ts'
import { expect, it } from 'vitest'

const [READ, CONFIRM] = ['GET /api/v1/recovery', 'POST /api/v1/recovery/confirmation']
const HELD: Recovery = {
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
const CONFIRMED: Recovery = {
  ...HELD,
  held: false,
  confirmed: { by: 'anna', at: 1 },
  differences: [],
  unreported: [],
}
const answers = { [READ]: HELD, [CONFIRM]: CONFIRMED }

it('prints the differences from the backup, the paused runs and the confirm command', async () => {
  const { code, said, sent } = await run(['recovery'], { answers })
  expect([code, sent]).toEqual([0, [READ]])
  expect(said.out).toMatch(/node-1 +k3s version +v1\.35\.1\+k3s1 +v1\.36\.2\+k3s1/)
  for (const text of ['yet: node-2', 'drover cancel run-aaaaaaaaaaaaaaaa', 'drover recovery confirm'])
    expect(said.out).toContain(text)
})

it('confirms the digest of the printed report, and prints a single document with -o json', async () => {
  const { code, said, bodies } = await run(['recovery', 'confirm', '-o', 'json'], { answers, typed: 'y' })
  expect([code, bodies.at(-1), JSON.parse(said.out)]).toEqual([0, { digest: HELD.digest }, CONFIRMED])
  expect(said.err).toContain('v1.35.1+k3s1')
})

it.each([
  { when: 'without an answer', argv: ['recovery', 'confirm'], report: HELD, exit: 3 },
  {
    when: 'when it is confirmed already',
    argv: ['recovery', 'confirm', '--yes'],
    report: CONFIRMED,
    exit: 0,
  },
])('sends no confirmation $when', async ({ argv, report, exit }) => {
  const { code, sent } = await run(argv, { answers: { [READ]: report } })
  expect([code, sent]).toEqual([exit, [READ]])
})
