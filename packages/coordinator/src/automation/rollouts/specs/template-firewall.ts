// A box has no other member that could test its firewall rules from outside, and no person is there to do it.
import { type HostId, isInAny } from '@drover/protocol'
import { hasLabels } from '@drover/protocol/summary'
import { commonAdminsOf, type Template } from '@drover/protocol/templates'
import { NON_UNIQUE_ADDRESSES } from '../../../core/planner/firewall/resolve-firewall.ts'
import { areAdminsEveryone } from '../../../core/planner/firewall/trial.ts'
import type { Context } from '../../../fleet/context.ts'
import type { FleetState } from '../../../fleet/state/fleet-state.ts'
import { clusterOfHost } from '../../../fleet/state/queries.ts'

const isAdminAddress = (admins: readonly string[], ip: string): boolean =>
  !NON_UNIQUE_ADDRESSES.test(ip) && isInAny(admins, ip)

/** Other boxes don't count: they are often off, and each shop's network may have the same private addresses. */
export const proberHostsOf = (
  state: FleetState,
  select: Template['select'],
  admins: readonly string[],
): readonly HostId[] =>
  [...state.hosts.values()]
    .filter(
      ({ id, labels }) =>
        !hasLabels(labels, select) && clusterOfHost(state, id)?.resolved.template === undefined,
    )
    .filter(({ inventory }) =>
      inventory.sections.network?.nics.some(({ addresses }) =>
        addresses.some(({ ip }) => isAdminAddress(admins, ip)),
      ),
    )
    .map(({ id }) => id)

/** Returns why no new box could get the template's firewall, or null. */
export const findUntestableFirewall = (
  { state, location }: Pick<Context, 'state' | 'location'>,
  template: Template,
): string | null => {
  const admins = commonAdminsOf(template)
  if (
    admins === null ||
    areAdminsEveryone(admins) ||
    location.addresses.some((ip) => isAdminAddress(admins, ip))
  )
    return null
  return proberHostsOf(state, template.select, admins).length > 0
    ? null
    : `nothing can test a box's firewall rules from outside, because neither the coordinator nor a host that isn't a box has an address in ${admins.join(', ')}. Next: add such a machine that can reach the boxes to firewall.admins, or set firewall: false in the template`
}
