import {
  DroverError,
  findMemberListProblem,
  memberAddressesDigest,
  verifiedMemberList,
} from '@drover/protocol'
import { FIREWALL_PATHS } from '../../host/firewall/paths.ts'
import type { HostReader } from '../../host/host.ts'
import { restoreFiles, SavedFilesSchema, saveFiles } from '../shared/rollback-copies.ts'
import { blocked, type StepCheckResult, type StepContext, type StepModule } from '../shared/step.ts'

type Context = StepContext<'firewall.members'>

const check = async (host: HostReader, { params }: Context): Promise<StepCheckResult> => {
  if ((await host.firewall.backend()) === null) return blocked('firewall.backend', "nft isn't installed")
  const mismatch = findMemberListProblem(params)
  if (mismatch !== null) return blocked('firewall.other-members', mismatch)
  const { active } = await host.firewall.state()
  if (active?.digests.rules !== params.rules)
    return blocked('firewall.other-rules', active === null ? 'no rules are active' : 'other rules are active')
  const wanted = params.members.digest
  const persisted = await host.firewall.saved()
  const isDone =
    active.digests.members === wanted && persisted !== null && memberAddressesDigest(persisted) === wanted
  return isDone
    ? { is: 'satisfied', message: 'the rules already let these members in' }
    : { is: 'needed', message: 'the rules let other members in' }
}

/**
 * Updates the cluster host addresses that the firewall lets in, by adding and removing single entries of its
 * sets. The rules don't change.
 */
export const firewallMembersStep: StepModule<'firewall.members'> = {
  check,
  note: (host, context) => saveFiles(host, context.order, [FIREWALL_PATHS.active]),
  apply: async (host, { params, reportProgress }) => {
    await host.firewall.setMembers(verifiedMemberList(params), reportProgress)
    return null
  },
  verify: async (host, context) => {
    const { active } = await host.firewall.state()
    const { is, message } = await check(host, context)
    if (is !== 'satisfied' || active === null)
      throw new DroverError('step.tool', `the members let in aren't the ones ordered: ${message}`)
    return active.digests
  },
  undo: async (host, _context, notes) => {
    await restoreFiles(host, SavedFilesSchema.parse(notes))
    await host.firewall.restore()
    await host.firewall.align()
  },
}
