import {
  type RulesetDigests,
  DroverError,
  memberAddressesDigest,
  type Ruleset,
  rulesDigest,
} from '@drover/protocol'
import {
  isFirewallEnabledAtBoot,
  saveFirewallBootState,
  restoreFirewallBootState,
} from './network/firewall-boot.ts'
import type { HostReader, HostWriter } from '../host/host.ts'
import { poll } from '../host/poll.ts'
import { undoDirOf } from './shared/rollback-copies.ts'
import { blocked, type StepCheckResult, type StepContext, type StepModule } from './shared/step.ts'

type Context = StepContext<'firewall.commit'>

const isSame = (persisted: Ruleset | null, { rules, members }: RulesetDigests): boolean =>
  persisted !== null && rulesDigest(persisted) === rules && memberAddressesDigest(persisted) === members

const check = async (host: HostReader, { params }: Context): Promise<StepCheckResult> => {
  if ((await host.firewall.backend()) === null) return blocked('firewall.backend', "nft isn't installed")
  const { active, staged } = await host.firewall.state()
  if (active?.digests.rules === params.rules && staged === null) {
    const isPersisted =
      isSame(await host.firewall.kept(), active.digests) && (await isFirewallEnabledAtBoot(host))
    return isPersisted
      ? { is: 'satisfied', said: 'these rules are already permanent' }
      : { is: 'partial', said: 'active, but not permanent yet' }
  }
  if (staged?.digests.rules === params.rules) return { is: 'needed', said: 'these rules are on trial' }
  return blocked(
    'firewall.not-staged',
    staged === null ? 'no rules are on trial' : 'other rules are on trial',
  )
}

const apply = async (host: HostWriter, { params }: Context): Promise<null> => {
  const { active, staged } = await host.firewall.state()
  const ruleset = [staged, active].find((one) => one?.digests.rules === params.rules)?.ruleset ?? null
  if (ruleset === null)
    throw new DroverError('firewall.not-staged', 'the rules rolled back before they could be made permanent')
  await host.firewall.commit(ruleset)
  return null
}

const MAX_POLLS = 100

const verify: StepModule<'firewall.commit'>['verify'] = async (host, context) => {
  // Poll until the rules are permanent, because systemd starts the firewall unit asynchronously.
  const { digests, said } = await poll(
    host,
    {
      intervalMs: 50,
      retries: MAX_POLLS,
      signal: context.signal,
      until: (last) => last.digests !== undefined,
    },
    async () => {
      const result = await check(host, context)
      const { active } = await host.firewall.state()
      return { said: result.said, digests: result.is === 'satisfied' ? active?.digests : undefined }
    },
  )
  if (digests === undefined)
    throw new DroverError('step.tool', `the rules couldn't be made permanent: ${said}`)
  return digests
}

/** Makes the staged firewall rules permanent. They are restored at every boot, before k3s starts. */
export const firewallCommitStep: StepModule<'firewall.commit'> = {
  kind: 'firewall.commit',
  check,
  note: (host, context) => saveFirewallBootState(host, undoDirOf(context.order)),
  apply,
  verify,
  undo: (host, _context, notes) => restoreFirewallBootState(host, notes),
}
