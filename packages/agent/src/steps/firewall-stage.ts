import {
  type Digests,
  DroverError,
  listedMembers,
  rulesDigest,
  type Ruleset,
  type StepParams,
  unlikeMembers,
} from '@drover/protocol'
import * as z from 'zod'
import type { FirewallState } from '../core/firewall/state.ts'
import { wouldCutOff } from './pieces/would-cut-off.ts'
import type { HostReader } from '../host/host.ts'
import { absolutePath } from '../host/path.ts'
import { blocked, type Check, type StepContext, type StepModule } from './step.ts'

type Context = StepContext<'firewall.stage'>

const ReceiptSchema = z.strictObject({ deadlineMs: z.int().min(0) })

const rulesetOf = (params: StepParams<'firewall.stage'>): Ruleset => ({
  ...params.ruleset,
  ...listedMembers(params),
})

/** Returns the digests of these rules if they are in force, staged or permanently. Otherwise null. */
const inForce = ({ active, staged }: FirewallState, rules: string): Digests | null =>
  [staged, active].find((held) => held?.digests.rules === rules)?.digests ?? null

const check = async (host: HostReader, { params }: Context): Promise<Check> => {
  if ((await host.firewall.backend()) === null) return blocked('firewall.backend', "nft isn't installed")
  const wrong = unlikeMembers(params)
  if (wrong !== null) return blocked('firewall.other-members', wrong)
  const state = await host.firewall.state()
  if (inForce(state, rulesDigest(params.ruleset)) !== null)
    return { is: 'satisfied', said: 'these rules are in force' }
  const other = await host.firewall.inCharge()
  if (other?.frontEnd === null) return blocked('firewall.other-in-charge', other.evidence)
  const cut = await wouldCutOff(host, rulesetOf(params), params.keep)
  if (cut !== null) return blocked('firewall.cuts-off', cut)
  return { is: 'needed', said: state.active === null ? 'no rules are in force' : 'other rules are in force' }
}

const UPTIME = absolutePath('/proc/uptime')

const uptimeMs = async (host: HostReader): Promise<number> => {
  const seconds = Number(((await host.files.text(UPTIME)) ?? '0').split(' ', 1)[0])
  return Number.isFinite(seconds) ? Math.round(seconds * 1000) : 0
}

/**
 * Applies firewall rules as a trial. Unless they are committed in time, the host rolls back automatically.
 */
export const firewallStage: StepModule<'firewall.stage'> = {
  kind: 'firewall.stage',
  check,
  note: async (host) => ({ active: (await host.firewall.state()).active?.digests ?? null }),
  apply: async (host, { params }) => {
    const deadlineMs = (await uptimeMs(host)) + params.windowMs
    await host.firewall.stage({ ruleset: rulesetOf(params), windowMs: params.windowMs })
    return { deadlineMs }
  },
  verify: async (host, { params }, receipt) => {
    const held = inForce(await host.firewall.state(), rulesDigest(params.ruleset))
    if (held === null) throw new DroverError('firewall.not-staged', "the rules aren't in force")
    return { ...held, ...ReceiptSchema.parse(receipt ?? { deadlineMs: 0 }) }
  },
  undo: async (host) => {
    await host.firewall.restore()
    await host.firewall.disarm()
    await host.firewall.align()
  },
}
