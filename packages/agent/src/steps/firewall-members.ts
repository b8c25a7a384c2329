import { DroverError, listedMembers, membersDigest, unlikeMembers } from '@drover/protocol'
import { FIREWALL_AT } from '../host/firewall/at.ts'
import type { HostReader } from '../host/host.ts'
import { AsideSchema, asideFolder, putBack, setAside } from './pieces/set-aside.ts'
import { blocked, type Check, type StepContext, type StepModule } from './step.ts'

type Context = StepContext<'firewall.members'>

const check = async (host: HostReader, { params }: Context): Promise<Check> => {
  if ((await host.firewall.backend()) === null) return blocked('firewall.backend', "nft isn't installed")
  const wrong = unlikeMembers(params)
  if (wrong !== null) return blocked('firewall.other-members', wrong)
  const { active } = await host.firewall.state()
  if (active?.digests.rules !== params.rules)
    return blocked(
      'firewall.other-rules',
      active === null ? 'no rules are in force' : 'other rules are in force',
    )
  const wanted = params.members.digest
  const kept = await host.firewall.kept()
  const isDone = active.digests.members === wanted && kept !== null && membersDigest(kept) === wanted
  return isDone
    ? { is: 'satisfied', said: 'the rules already let these members in' }
    : { is: 'needed', said: 'the rules let other members in' }
}

/** Adds and removes member addresses in the firewall's sets one by one, without changing the rules. */
export const firewallMembers: StepModule<'firewall.members'> = {
  kind: 'firewall.members',
  check,
  note: (host, context) => setAside(host, asideFolder(context.order), [FIREWALL_AT.active]),
  apply: async (host, { params }) => {
    await host.firewall.setMembers(listedMembers(params))
    return null
  },
  verify: async (host, context) => {
    const { active } = await host.firewall.state()
    const { is, said } = await check(host, context)
    if (is !== 'satisfied' || active === null)
      throw new DroverError('step.tool', `the members let in aren't the ones ordered: ${said}`)
    return active.digests
  },
  undo: async (host, _context, notes) => {
    await putBack(host, AsideSchema.parse(notes))
    await host.firewall.restore()
    await host.firewall.align()
  },
}
