import {
  DroverError,
  findMemberListProblem,
  rulesDigest,
  type Ruleset,
  type RulesetDigests,
  type StepParams,
  verifiedMemberList,
} from '@drover/protocol'
import * as z from 'zod'
import type { FirewallState } from '../../core/firewall/state.ts'
import { findFirewallLockout, readMdnsAddresses } from './firewall-lockout.ts'
import type { HostReader } from '../../host/host.ts'
import { absolutePath } from '../../host/path.ts'
import { blocked, type StepCheckResult, type StepContext, type StepModule } from '../shared/step.ts'

type Context = StepContext<'firewall.stage'>

const ReceiptSchema = z.strictObject({ deadlineMs: z.int().min(0) })

const rulesetOf = (params: StepParams<'firewall.stage'>): Ruleset => ({
  ...params.ruleset,
  ...verifiedMemberList(params),
})

/** Returns the digests of these rules if they are loaded, whether staged or committed. Otherwise null. */
const activeDigests = ({ active, staged }: FirewallState, rules: string): RulesetDigests | null =>
  [staged, active].find((loaded) => loaded?.digests.rules === rules)?.digests ?? null

const check = async (host: HostReader, { params }: Context): Promise<StepCheckResult> => {
  if ((await host.firewall.backend()) === null) return blocked('firewall.backend', "nft isn't installed")
  const mismatch = findMemberListProblem(params)
  if (mismatch !== null) return blocked('firewall.other-members', mismatch)
  const state = await host.firewall.state()
  if (activeDigests(state, rulesDigest(params.ruleset)) !== null)
    return { is: 'satisfied', message: 'these rules are active' }
  const other = await host.firewall.inCharge()
  if (other?.isMergeable === false) return blocked('firewall.other-in-charge', other.evidence)
  const lockout = await findFirewallLockout(host, rulesetOf(params), params.keep)
  if (lockout !== null) return blocked('firewall.cuts-off', lockout)
  return { is: 'needed', message: state.active === null ? 'no rules are active' : 'other rules are active' }
}

const UPTIME = absolutePath('/proc/uptime')

const uptimeMs = async (host: HostReader): Promise<number> => {
  const seconds = Number(((await host.files.text(UPTIME)) ?? '0').split(' ', 1)[0])
  return Number.isFinite(seconds) ? Math.round(seconds * 1000) : 0
}

/** Applies firewall rules as a trial. Unless they are committed in time, the host rolls back automatically. */
export const firewallStageStep: StepModule<'firewall.stage'> = {
  check,
  note: async (host) => ({ active: (await host.firewall.state()).active?.digests ?? null }),
  apply: async (host, { params, reportProgress }) => {
    const named = await readMdnsAddresses(host, rulesetOf(params))
    const deadlineMs = (await uptimeMs(host)) + params.windowMs
    await host.firewall.stage({ ruleset: rulesetOf(params), windowMs: params.windowMs }, reportProgress)
    // Other machines can't test the name, because their caches outlast the trial.
    for (const address of named)
      if (!(await host.net.answersMdns(address, 10_000)))
        throw new DroverError(
          'firewall.cuts-off',
          `with the rules, the host's .local name no longer resolves to ${address}`,
        )
    return { deadlineMs }
  },
  verify: async (host, { params }, receipt) => {
    const loaded = activeDigests(await host.firewall.state(), rulesDigest(params.ruleset))
    if (loaded === null) throw new DroverError('firewall.not-staged', "the rules aren't active")
    return { ...loaded, ...ReceiptSchema.parse(receipt ?? { deadlineMs: 0 }) }
  },
  undo: async (host) => {
    await host.firewall.restore()
    await host.firewall.disarm()
    await host.firewall.align()
  },
}
