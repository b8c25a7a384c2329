import type { HostChecks } from '@drover/protocol'
import { SAMPLE_HOST } from '@drover/test/kit/cli/fixtures.ts'
import { FAKE_CLOCK_START } from '@drover/test/kit/cli/fake-io.ts'
import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import { expect, it } from 'vitest'

const fine = { is: null, why: null, fix: null, step: null }
const CHECKED: HostChecks = {
  host: 'node-1',
  role: 'server',
  cluster: null,
  started: false,
  seenAt: FAKE_CLOCK_START - 2_000,
  checks: [
    {
      code: 'finding.controllers',
      about: 'cgroup controllers',
      result: 'fatal',
      is: 'node-1 runs without the cgroup controller memory',
      why: "k3s won't start without it",
      fix: 'run this on node-1, then reboot it: sudo true',
      step: null,
    },
    { code: 'finding.memory', about: 'memory', result: 'ok', ...fine },
    { code: 'finding.disk', about: 'free disk space', result: 'ok', ...fine },
    { code: 'finding.latency', about: 'disk latency', result: 'unknown', ...fine },
  ],
}
const READY = { ...CHECKED, checks: CHECKED.checks.slice(1) }
const path = 'GET /api/v1/hosts/node-1/checks'
const check = (answer: unknown, ...more: readonly string[]): ReturnType<typeof runCliCommand> =>
  runCliCommand(['check', 'host', 'node-1', ...more], { answers: { [`${path}?look=again`]: answer } })

it('`drover check host` prints each failed check with its cause and fix, and exits with 3', async () => {
  const { said: message, code } = await check(CHECKED)
  expect(code).toBe(3)
  expect(message.out).toMatchInlineSnapshot(`
    "node-1 isn't ready for k3s   role server, checked against k3s's defaults, measured 2 s ago
    ok       memory, free disk space
    unknown  disk latency (not reported by its Drover agent)
    ERROR    node-1 runs without the cgroup controller memory; k3s won't start without it
             next: run this on node-1, then reboot it: sudo true
    "
  `)
  expect(JSON.parse((await check(CHECKED, '-o', 'json')).said.out)).toEqual(CHECKED)
})

it('`drover check host` exits with 0 for a host that is ready or already runs k3s', async () => {
  expect((await check(READY)).code).toBe(0)
  expect(await check({ ...CHECKED, started: true })).toMatchObject({ code: 0 })
})

it("`drover check host` suggests `drover logs` when the host hasn't reported its inventory yet", async () => {
  expect(await check({ ...CHECKED, seenAt: null, checks: [] })).toMatchObject({
    code: 1,
    said: { err: expect.stringContaining('drover logs node-1') as string },
  })
})

it("`drover describe host` includes the results of the host's k3s readiness checks", async () => {
  const answers = { 'GET /api/v1/hosts/node-1': SAMPLE_HOST, [path]: CHECKED }
  expect((await runCliCommand(['describe', 'host', 'node-1'], { answers })).said.out).toContain(
    '\nChecks for k3s\n  ERROR  node-1 runs without',
  )
})
