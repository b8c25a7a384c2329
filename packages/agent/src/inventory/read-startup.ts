import type { ExistingK3s, Role } from '@drover/protocol'
import { parseK3sCommand, type K3sSettings } from '../core/k3s/settings/flags.ts'
import { unappliedK3sSettings } from '../core/k3s/settings/pending.ts'
import {
  readServiceAfterAdoption,
  lostServiceSettings,
  serviceOverrides,
} from '../core/k3s/settings/service-changes.ts'
import {
  k3sArgumentsOf,
  type FileSource,
  readK3sService,
  readK3sStartFlags,
} from '../core/k3s/settings/startup.ts'

type Startup = Pick<ExistingK3s, 'pending' | 'serviceLosses' | 'serviceOverrides'>

const bounded = (names: readonly string[]): string[] => names.slice(0, 64).map((name) => name.slice(0, 64))

/**
 * Reports what would change if Drover adopted an existing k3s. `pending` lists settings that are configured
 * but not in effect yet, `serviceLosses` those that Drover's unit would drop, and `serviceOverrides` those
 * that would override Drover's config.
 */
export const readAdoptionImpact = async (
  files: FileSource,
  role: Role,
  running: K3sSettings,
): Promise<Startup> => {
  const [current, next] = await Promise.all([
    readK3sService(files, role),
    readServiceAfterAdoption(files, role),
  ])
  const { ignored } = parseK3sCommand(k3sArgumentsOf(current))
  const pending = bounded(unappliedK3sSettings(running, await readK3sStartFlags(files, current), ignored))
  const losses = bounded(lostServiceSettings(current, next))
  const overrides = serviceOverrides(next)
  return {
    ...(pending.length === 0 ? {} : { pending }),
    ...(losses.length === 0 ? {} : { serviceLosses: losses }),
    ...(Object.keys(overrides).length === 0 ? {} : { serviceOverrides: overrides }),
  }
}
