import { DroverError, FIREWALL_LAYOUT } from '@drover/protocol'
import { EMPTY_FIREWALL_STATE } from '../../core/firewall/state.ts'
import { FIREWALL_PATHS } from '../../host/firewall/paths.ts'
import { restoreFirewallBootState, saveFirewallBootState } from './firewall-boot.ts'
import type { HostReader } from '../../host/host.ts'
import type { StepModule } from '../shared/step.ts'

/** Lists the parts of Drover's firewall that are still on the host. */
const findLeftovers = async (host: HostReader): Promise<readonly string[]> => {
  const found: string[] = []
  for (const path of [
    FIREWALL_PATHS.active,
    FIREWALL_PATHS.unitFile,
    FIREWALL_PATHS.revert,
    FIREWALL_PATHS.replaced,
  ])
    if (await host.files.has(path)) found.push(path)
  const unit = await host.units.state(FIREWALL_LAYOUT.unit)
  if (unit.load !== 'not-found') found.push(`${FIREWALL_LAYOUT.unit}.service`)
  if ((await host.firewall.backend()) !== null && (await host.firewall.state()) !== EMPTY_FIREWALL_STATE)
    found.push(`table ${FIREWALL_LAYOUT.table}`)
  if ((await host.firewall.compare([])) !== null) found.push("rules in the host's own firewall")
  return found
}

/** Removes Drover's firewall from the host completely. */
export const firewallRemoveStep: StepModule<'firewall.remove'> = {
  check: async (host) => {
    const found = await findLeftovers(host)
    return found.length === 0
      ? { is: 'satisfied', message: 'there is no firewall from Drover here' }
      : { is: 'needed', message: `to be removed: ${found.join(', ')}` }
  },
  note: (host, context) => saveFirewallBootState(host, context.order),
  apply: async (host) => ({ removed: [...(await host.firewall.remove())] }),
  verify: async (host, _context, receipt) => {
    const found = await findLeftovers(host)
    if (found.length > 0) throw new DroverError('step.tool', `still there: ${found.join(', ')}`)
    return { removed: (receipt as { removed?: string[] } | null)?.removed ?? [] }
  },
  undo: (host, _context, notes) => restoreFirewallBootState(host, notes),
}
