import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { openLab } from '../test/lab/lab.ts'
import { missingLabRequirements } from '../test/lab/requirements.ts'
import {
  measureFlushRecovery,
  stageAndCommitRules,
  testRulesetFor,
} from '../test/lab/steps/firewall-fixture.ts'
import {
  bundleStepRunner,
  createClusterCredentials,
  prepareStepTestHost,
} from '../test/lab/steps/order-host.ts'
import { startAgentService } from '../test/lab/steps/resident-agent.ts'
import { until } from '../test/lab/until.ts'
import { median, type BenchRow } from './row.ts'

const NAME = 'firewall: back after somebody flushes all rules'
const FLUSHES = 11
const EVERY_MS = 5_000

/** Measures how long a lab host is without its firewall rules after the ruleset is flushed. */
export const measureFirewallFlush = async (): Promise<readonly BenchRow[]> => {
  const missing = missingLabRequirements().map(({ how }) => how)
  if (missing.length > 0) return [{ name: NAME, value: `no lab here: ${missing.join('; ')}` }]
  const folder = mkdtempSync(join(tmpdir(), 'drover-bench-'))
  const hosts = ['one', 'two'].map((name) => ({ name, node: true }))
  const lab = await openLab({ name: `flushed-${String(process.pid)}`, hosts })
  try {
    const on = await prepareStepTestHost(
      lab.host('one'),
      createClusterCredentials(),
      await bundleStepRunner(),
    )
    await stageAndCommitRules(on, testRulesetFor(lab))
    await startAgentService(on, folder)
    await until('the watch', async () => (await on.host.sh('pgrep -x nft')).code === 0 || null)
    const open: number[] = []
    while (open.length < FLUSHES) {
      await new Promise((resolve) => setTimeout(resolve, EVERY_MS))
      open.push(await measureFlushRecovery(on))
    }
    const value = `${String(median(open))} ms, at most ${String(Math.max(...open))} ms`
    return [{ name: NAME, value, limit: '<= 1 s' }]
  } finally {
    await lab.close()
    rmSync(folder, { recursive: true })
  }
}
