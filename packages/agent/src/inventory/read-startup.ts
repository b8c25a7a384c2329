import type { ExistingK3s, Role } from '@drover/protocol'
import { parseCommand, type Settings } from '../core/k3s/settings/flags.ts'
import { pendingSettings } from '../core/k3s/settings/pending.ts'
import { readAdoptedService, serviceLosses, serviceOverrides } from '../core/k3s/settings/service-changes.ts'
import { argumentsOf, type FileSource, readService, readStartFlags } from '../core/k3s/settings/startup.ts'

type Startup = Pick<ExistingK3s, 'pending' | 'serviceLosses' | 'serviceOverrides'>

const bounded = (names: readonly string[]): string[] => names.slice(0, 64).map((name) => name.slice(0, 64))

/** Compares the files that start k3s with its running settings and with Drover's unit. */
export const readStartup = async (files: FileSource, role: Role, running: Settings): Promise<Startup> => {
  const [now, next] = await Promise.all([readService(files, role), readAdoptedService(files, role)])
  const { ignored } = parseCommand(argumentsOf(now))
  const pending = bounded(pendingSettings(running, await readStartFlags(files, now), ignored))
  const losses = bounded(serviceLosses(now, next))
  const overrides = serviceOverrides(next)
  return {
    ...(pending.length === 0 ? {} : { pending }),
    ...(losses.length === 0 ? {} : { serviceLosses: losses }),
    ...(Object.keys(overrides).length === 0 ? {} : { serviceOverrides: overrides }),
  }
}
