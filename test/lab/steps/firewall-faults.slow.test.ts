import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { rulesetDigests, type Ruleset, rulesDigest, toRulesetParams } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { type Lab, openLab } from '../lab.ts'
import { skipOrFail } from '../skip-or-fail.ts'
import { until } from '../until.ts'
import { dialTcpOnce } from '../drover/port-probes.ts'
import { stageAndCommitRules, runStep, testRulesetFor, stageRules } from './firewall-fixture.ts'
import {
  bundleStepRunner,
  executeOrder,
  createClusterCredentials,
  type StepTestHost,
  prepareStepTestHost,
  writeSignedOrder,
  stepCommand,
} from './order-host.ts'
import { startAgentService } from './resident-agent.ts'

describe.skipIf(skipOrFail())('firewall steps under faults on a systemd host', () => {
  const folder = mkdtempSync(join(tmpdir(), 'drover-firewall-'))
  let lab: Lab
  let on: StepTestHost

  const old = (): Ruleset => testRulesetFor(lab)
  const next = (): Ruleset => ({
    ...old(),
    admit: [...old().admit, { from: 'anyone', proto: 'tcp', ports: [9000] }],
  })

  beforeAll(async () => {
    lab = await openLab({
      name: `firewall-faults-${String(process.pid)}`,
      hosts: [
        { name: 'one', node: true },
        { name: 'two', node: true },
      ],
    })
    on = await prepareStepTestHost(lab.host('one'), createClusterCredentials(), await bundleStepRunner())
    await stageAndCommitRules(on, old())
  })
  afterAll(async () => {
    await lab.close()
    rmSync(folder, { recursive: true })
  })

  /**
   * Determines the active rules by probing. Nothing listens on port 9000, so a reset means that the new rules
   * let the packet in.
   */
  const activeRules = async (): Promise<string> => {
    const [admin, stranger, opened] = await Promise.all([
      dialTcpOnce(lab.admin, on.host.address, 22),
      dialTcpOnce(lab.stranger, on.host.address, 22),
      dialTcpOnce(lab.stranger, on.host.address, 9000),
    ])
    if (admin === 'filtered' || stranger !== 'filtered')
      return `neither: admin ${admin}, stranger ${stranger}`
    return opened === 'filtered' ? 'old' : 'new'
  }

  /** Starts a step, cuts the power as soon as a shell condition succeeds in the host, and boots it again. */
  const cutPowerWhen = async (id: string, condition: string): Promise<void> => {
    const cut = on.host.sh(`until ${condition} >/dev/null 2>&1; do :; done`)
    await on.host.must(stepCommand(id).join(' '))
    await cut
    await on.host.powerCut()
    await on.host.boot()
  }

  it.each([
    ['arm', 'systemctl -q is-active drover-firewall-revert.timer'],
    ['apply', "sh -c 'nft list chain inet drover edge | grep -q armed'"],
  ])(
    'a power cut in the %s phase of firewall.stage brings back the old rules, and the step resumes',
    async (_place, condition) => {
      const id = await writeSignedOrder(on, 'firewall.stage', {
        params: { ...toRulesetParams(next()), windowMs: 600_000, keep: [{ proto: 'tcp', port: 22 }] },
      })
      await cutPowerWhen(id, condition)
      expect(await activeRules()).toBe('old')
      expect(await executeOrder(on, id)).toMatchObject({ type: 'DONE', result: rulesetDigests(next()) })
      // Stage the rules again if needed: when the step finished just before the power cut, the reboot
      // discarded its rules and the step won't run again.
      if ((await activeRules()) === 'old') await stageRules(on, next(), 600_000)
      expect(await activeRules()).toBe('new')
      await on.host.powerCut()
      await on.host.boot()
      expect(await activeRules()).toBe('old')
    },
  )

  it.each([
    ['persist', 'grep -q 9000 /etc/drover/firewall/active.json'],
    ['commit', "sh -c '! nft list chain inet drover edge | grep -q armed'"],
  ])(
    'a power cut at the %s point of firewall.commit leaves either the old or the new rules',
    async (_place, condition) => {
      expect(await stageRules(on, next(), 600_000)).toMatchObject({ type: 'DONE' })
      const id = await writeSignedOrder(on, 'firewall.commit', { params: { rules: rulesDigest(next()) } })
      await cutPowerWhen(id, condition)
      const now = await activeRules()
      expect(['old', 'new']).toContain(now)
      const end = await executeOrder(on, id)
      process.stdout.write(`the power was cut: ${now} rules, then ${String(end?.type)}\n`)
      expect(await activeRules()).toBe(end?.type === 'DONE' ? 'new' : 'old')
      expect(await on.host.must('ls /etc/drover/firewall')).toBe('active.json\n')
      await stageAndCommitRules(on, old())
    },
  )

  it('firewall.commit removes the temporary file that a power cut has left', async () => {
    await on.host.writeFile('/etc/drover/firewall/transaction.json', '{}')
    expect(await runStep(on, 'firewall.commit', { rules: rulesDigest(old()) })).toMatchObject({
      type: 'DONE',
    })
    expect(await on.host.must('ls /etc/drover/firewall')).toBe('active.json\n')
  })

  it('the Drover agent restores flushed firewall rules within seconds, without a coordinator', async () => {
    await startAgentService(on, folder)
    await until('the watch', async () => ((await on.host.sh('pgrep -x nft')).code === 0 ? true : null))
    const took: number[] = []
    for (let flush = 0; flush < 3; flush += 1) {
      const ms = await on.host.must(
        'nft flush ruleset; a=$(date +%s%N); until nft list chain inet drover edge >/dev/null 2>&1; do :; done; b=$(date +%s%N); echo $(( (b - a) / 1000000 ))',
      )
      took.push(Number(ms))
      expect(await activeRules()).toBe('old')
    }
    process.stdout.write(`a flushed table was back after ${took.join(', ')} ms\n`)
    expect(await on.host.journal('drover-agent')).toContain('their table was gone')
  })

  it('the Drover agent reverts a rule that someone else added to its nftables table', async () => {
    await on.host.must('nft insert rule inet drover edge accept')
    expect(await activeRules()).not.toBe('old')
    await until('the rules as they were', async () => ((await activeRules()) === 'old' ? true : null), {
      limitMs: 40_000,
      everyMs: 500,
    })
  })

  it("the agent's nft monitor process uses less than 12 MB", async () => {
    const rss = async (name: string): Promise<number> =>
      Number(await on.host.must(`awk '/^Rss:/ { print $2 }' /proc/$(${name})/smaps_rollup`))
    const agent = await rss('systemctl show -p MainPID --value drover-agent')
    const monitor = await rss('pgrep -x nft')
    process.stdout.write(`agent ${String(agent)} KiB, nft monitor ${String(monitor)} KiB\n`)
    expect(monitor).toBeLessThan(12_000)
  })

  it('after firewall.remove, the agent no longer restores any rules', async () => {
    expect(await runStep(on, 'firewall.remove', {})).toMatchObject({ type: 'DONE' })
    await on.host.must('systemctl restart drover-agent')
    expect(await dialTcpOnce(lab.stranger, on.host.address, 9000)).toBe('refused')
    expect(await on.host.must('nft list ruleset')).toBe('')
  })
})
