import type { CoordinatorRecovery } from '@drover/protocol'
import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import { expect, it } from 'vitest'

const READ = 'GET /api/v1/recovery'
const CONFIRM = 'POST /api/v1/recovery/confirmation'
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

it('`drover recovery lost HOST` declares the server lost, and prints the commands that are left', async () => {
  const commands = [
    'drover restore home --latest --onto node-2',
    'sudo connect',
    'drover artifacts import k3s',
  ] as const
  const report: CoordinatorRecovery = {
    ...UNCONFIRMED,
    lostClusters: [{ cluster: 'home', servers: ['node-1'], command: commands[0] }],
    waitingClusters: [{ cluster: 'shop', servers: ['node-4', 'node-5'], needed: 1 }],
    missingHosts: [
      { host: 'node-1', command: commands[1] },
      { host: 'node-4', command: null },
    ],
    missingArtifacts: [{ name: 'k3s', sha256: 'a'.repeat(64), command: commands[2] }],
  }
  const { bodies, said: message } = await runCliCommand(['recovery', 'lost', 'node-3'], {
    answers: { 'POST /api/v1/recovery/lost-servers': report },
  })
  expect(bodies).toEqual([{ hosts: ['node-3'] }])
  for (const command of [...commands, 'drover join-command', 'drover recovery lost node-4 node-5'])
    expect(message.out).toContain(`\n  ${command}\n`)
})

it("on a superseded coordinator, `drover recovery` names the other one and doesn't suggest confirming", async () => {
  const report = { ...UNCONFIRMED, superseded: { at: 0, addresses: ['https://10.0.0.2:8443'] } }
  const { said: message } = await runCliCommand(['recovery'], { answers: { [READ]: report } })
  expect(message.out).toContain('drover recovery connect https://10.0.0.2:8443')
  expect(message.out).not.toContain('confirm')
})

it.each([[['lost']], [['confirm', 'node-1']], [['connect', '10.0.0.2']]])(
  '`drover recovery %j` is a usage error',
  async (args) => {
    expect(await runCliCommand(['recovery', ...args], { answers })).toMatchObject({ code: 2, sent: [] })
  },
)

it('`drover recovery --wait` names the hosts that it waits for, and prints the report without them', async () => {
  const { code, said: message } = await runCliCommand(['recovery', '--wait'], { answers })
  expect([code, message.err]).toEqual([0, 'Waiting up to 30 s for node-2\n'])
  expect(message.out).toContain('yet: node-2')
})
