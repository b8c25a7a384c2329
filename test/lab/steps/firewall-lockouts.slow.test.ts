import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { type Lab, openLab } from '../lab.ts'
import { skipOrFail } from '../skip-or-fail.ts'
import { until } from '../until.ts'
import { dialTcpOnce } from '../drover/port-probes.ts'
import { measureFlushRecovery, stageAndCommitRules, testRulesetFor, stageRules } from './firewall-fixture.ts'
import {
  bundleStepRunner,
  createClusterCredentials,
  type StepTestHost,
  prepareStepTestHost,
} from './order-host.ts'
import { startAgentService } from './resident-agent.ts'

const WINDOW_MS = 5_000
/**
 * Commands that disable one of the two mechanisms that roll back bad firewall rules: the systemd timer or the
 * nftables timeout. `nothing` leaves both on.
 */
const DISABLE_ROLLBACK_COMMANDS = {
  nothing: 'true',
  'the timer of systemd': 'systemctl stop drover-firewall-revert.timer',
  'the time-out of the kernel':
    "nft 'flush set inet drover armed; add element inet drover armed { ipv4 timeout 1h, ipv6 timeout 1h }'",
} as const

describe.skipIf(skipOrFail())('firewall rules that lock everyone out', () => {
  const folder = mkdtempSync(join(tmpdir(), 'drover-lockouts-'))
  let lab: Lab
  let on: StepTestHost

  beforeAll(async () => {
    lab = await openLab({
      name: `lockouts-${String(process.pid)}`,
      hosts: [
        { name: 'one', node: true },
        { name: 'two', node: true },
      ],
    })
    on = await prepareStepTestHost(lab.host('one'), createClusterCredentials(), await bundleStepRunner())
    await stageAndCommitRules(on, testRulesetFor(lab))
    await startAgentService(on, folder)
    await until('the watch', async () => ((await on.host.sh('pgrep -x nft')).code === 0 ? true : null))
  })
  afterAll(async () => {
    await lab.close()
    rmSync(folder, { recursive: true })
  })

  const probePorts = async (): Promise<string> => {
    const { address } = on.host
    return (
      await Promise.all([
        dialTcpOnce(lab.admin, address, 22),
        dialTcpOnce(lab.host('two'), address, 10_250),
        dialTcpOnce(lab.stranger, address, 22),
      ])
    ).join(' ')
  }
  /**
   * The expected probe results under the committed rules: admin to SSH, node to kubelet, outsider to SSH.
   * Nothing listens on the kubelet's port, so `refused` means that the packet got through.
   */
  const COMMITTED_RESULT = 'open refused filtered'

  it('repeated firewall lockouts are all rolled back, even with the agent or one of two rollback timers off', async () => {
    const took: number[] = []
    // Each of the six combinations runs twice, to show that a rollback leaves both mechanisms usable.
    for (let lockout = 0; lockout < 12; lockout += 1) {
      const lost =
        (['nothing', 'the timer of systemd', 'the time-out of the kernel'] as const)[lockout % 3] ?? 'nothing'
      const isAgentGone = lockout % 2 === 1
      const startedAt = performance.now()
      expect(
        await stageRules(
          on,
          testRulesetFor(lab, { admins: [`203.0.113.${String(lockout)}/32`], nodes: [], servers: [] }),
          WINDOW_MS,
        ),
      ).toMatchObject({ type: 'DONE' })
      await on.host.must(DISABLE_ROLLBACK_COMMANDS[lost])
      if (isAgentGone) await on.host.must('systemctl kill -s KILL drover-agent; systemctl stop drover-agent')
      expect(await probePorts(), `lockout ${String(lockout)}, without ${lost}`).toBe(
        'filtered filtered filtered',
      )
      const back = await until(
        `the rules as they were, without ${lost}`,
        async () => ((await probePorts()) === COMMITTED_RESULT ? performance.now() : null),
        { limitMs: 30_000, everyMs: 50 },
      )
      took.push(Math.round(back - startedAt))
      await until(
        'the end of the timer',
        async () =>
          (
            await on.host.sh(
              'systemctl is-active drover-firewall-revert.timer drover-firewall-revert.service',
            )
          ).stdout.match(/^activ/m) === null
            ? true
            : null,
        { limitMs: 30_000 },
      )
      if (isAgentGone) await on.host.must('systemctl start drover-agent')
    }
    process.stdout.write(
      `twelve lockouts of 5 s, back after ${String(Math.min(...took))} to ${String(Math.max(...took))} ms\n`,
    )
    expect(await probePorts()).toBe(COMMITTED_RESULT)
  }, 1_800_000)

  it('the Drover agent restores rules flushed every five seconds, even while new rules are uncommitted', async () => {
    const open: number[] = []
    for (let flush = 0; flush < 12; flush += 1) {
      if (flush === 6)
        await stageRules(
          on,
          testRulesetFor(lab, { admins: [`${lab.admin.address}/32`, '203.0.113.0/24'] }),
          60_000,
        )
      const startedAt = performance.now()
      open.push(await measureFlushRecovery(on))
      expect(await probePorts()).toBe(COMMITTED_RESULT)
      await new Promise((resolve) =>
        setTimeout(resolve, Math.max(0, 5_000 - (performance.now() - startedAt))),
      )
    }
    process.stdout.write(`a flushed table was back after ${open.join(', ')} ms\n`)
  })
})
