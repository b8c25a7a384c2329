import { DroverError, FIREWALL } from '@drover/protocol'
import { NO_TABLE } from '../core/firewall/state.ts'
import { FIREWALL_AT } from '../host/firewall/at.ts'
import { noteBoot, restoreBoot } from './pieces/firewall-boot.ts'
import type { HostReader } from '../host/host.ts'
import { asideFolder } from './pieces/set-aside.ts'
import type { StepModule } from './step.ts'

/** Lists the parts of Drover's firewall that are still on the host. */
const traces = async (host: HostReader): Promise<readonly string[]> => {
  const found: string[] = []
  for (const path of [FIREWALL_AT.active, FIREWALL_AT.unitFile, FIREWALL_AT.revert, FIREWALL_AT.replaced])
    if (await host.files.has(path)) found.push(path)
  const unit = await host.units.state(FIREWALL.unit)
  if (unit.load !== 'not-found') found.push(`${FIREWALL.unit}.service`)
  if ((await host.firewall.backend()) !== null && (await host.firewall.state()) !== NO_TABLE)
    found.push(`table ${FIREWALL.table}`)
  if ((await host.firewall.compare([])) !== null) found.push('rules in ufw or firewalld')
  return found
}

/** Removes Drover's firewall from the host completely. */
export const firewallRemove: StepModule<'firewall.remove'> = {
  kind: 'firewall.remove',
  check: async (host) => {
    const found = await traces(host)
    return found.length === 0
      ? { is: 'satisfied', said: 'there is no firewall from Drover here' }
      : { is: 'needed', said: `to be removed: ${found.join(', ')}` }
  },
  note: (host, context) => noteBoot(host, asideFolder(context.order)),
  apply: async (host) => ({ removed: [...(await host.firewall.remove())] }),
  verify: async (host, _context, receipt) => {
    const found = await traces(host)
    if (found.length > 0) throw new DroverError('step.tool', `still there: ${found.join(', ')}`)
    return { removed: (receipt as { removed?: string[] } | null)?.removed ?? [] }
  },
  undo: (host, _context, notes) => restoreBoot(host, notes),
}
