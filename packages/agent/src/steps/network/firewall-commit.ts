import {
  DroverError,
  memberAddressesDigest,
  rulesDigest,
  type Ruleset,
  type RulesetDigests,
} from '@drover/protocol'
import { isFirewallEnabledAtBoot, restoreFirewallBootState, saveFirewallBootState } from './firewall-boot.ts'
import { FIREWALL_PATHS } from '../../host/firewall/paths.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { poll } from '../../host/poll.ts'
import { blocked, type StepCheckResult, type StepContext, type StepModule } from '../shared/step.ts'

type Context = StepContext<'firewall.commit'>

const isSame = (persisted: Ruleset | null, { rules, members }: RulesetDigests): boolean =>
  persisted !== null && rulesDigest(persisted) === rules && memberAddressesDigest(persisted) === members

/** A power cut while nft loads the last transaction leaves its file behind. */
const checkCleanedUp = async (host: HostReader): Promise<StepCheckResult> =>
  (await host.files.has(FIREWALL_PATHS.transaction))
    ? { is: 'partial', message: 'permanent, but a temporary file is left' }
    : { is: 'satisfied', message: 'these rules are already permanent' }

const check = async (host: HostReader, { params }: Context): Promise<StepCheckResult> => {
  if ((await host.firewall.backend()) === null) return blocked('firewall.backend', "nft isn't installed")
  const { active, staged } = await host.firewall.state()
  if (active?.digests.rules === params.rules && staged === null) {
    const isPersisted =
      isSame(await host.firewall.saved(), active.digests) && (await isFirewallEnabledAtBoot(host))
    return isPersisted ? checkCleanedUp(host) : { is: 'partial', message: 'active, but not permanent yet' }
  }
  if (staged?.digests.rules === params.rules) return { is: 'needed', message: 'these rules are on trial' }
  return blocked(
    'firewall.not-staged',
    staged === null ? 'no rules are on trial' : 'other rules are on trial',
  )
}

const apply = async (host: HostWriter, { params, reportProgress }: Context): Promise<null> => {
  const { active, staged } = await host.firewall.state()
  const ruleset = [staged, active].find((one) => one?.digests.rules === params.rules)?.ruleset ?? null
  if (ruleset === null)
    throw new DroverError('firewall.not-staged', 'the rules rolled back before they could be made permanent')
  await host.firewall.commit(ruleset, reportProgress)
  return null
}

const MAX_POLLS = 100

const verify: StepModule<'firewall.commit'>['verify'] = async (host, context) => {
  // Poll until the rules are permanent, because systemd starts the firewall unit asynchronously.
  const { digests, message } = await poll(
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
      return { message: result.message, digests: result.is === 'satisfied' ? active?.digests : undefined }
    },
  )
  if (digests === undefined)
    throw new DroverError('step.tool', `the rules couldn't be made permanent: ${message}`)
  return digests
}

/** Makes the staged firewall rules permanent. They are restored at every boot, before k3s starts. */
export const firewallCommitStep: StepModule<'firewall.commit'> = {
  check,
  note: (host, context) => saveFirewallBootState(host, context.order),
  apply,
  verify,
  undo: (host, _context, notes) => restoreFirewallBootState(host, notes),
}
