import { DroverError, K3S_LAYOUT } from '@drover/protocol'
import { applyAdoptedConfigFixes } from '../../core/k3s/settings/adopted-config-repair.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { fileSourceOf, readAdoptedConfigDamage } from '../../host/read/k3s-settings.ts'
import { saveFiles, undoFiles } from '../shared/rollback-copies.ts'
import { blocked, type StepCheckResult, type StepContext, type StepModule } from '../shared/step.ts'
import { HOST_PATHS } from '../../host/read/k3s-markers.ts'
import { checkClusterClaim } from '../preconditions/claim.ts'

type Context = StepContext<'k3s.repair-settings'>

const damagedKeys = async (host: HostReader, { params }: Context): Promise<readonly string[]> =>
  Object.keys((await readAdoptedConfigDamage(host, params.role)).fixes)

const check = async (host: HostReader, context: Context): Promise<StepCheckResult> => {
  const { cluster, keys } = context.params
  const mismatch = await checkClusterClaim(host, cluster)
  if (mismatch !== null) return mismatch
  const damaged = await damagedKeys(host, context)
  if (damaged.length === 0) return { is: 'satisfied', message: `${K3S_LAYOUT.adopted} needs no repair` }
  return damaged.every((key) => keys.includes(key))
    ? { is: 'needed', message: `damaged: ${damaged.join(', ')}` }
    : blocked('k3s.adopt', `${K3S_LAYOUT.adopted} has changed since the plan was made`)
}

const apply = async (host: HostWriter, { params }: Context): Promise<null> => {
  const { fixes } = await readAdoptedConfigDamage(host, params.role)
  await host.files.write(
    HOST_PATHS.adopted,
    applyAdoptedConfigFixes(await fileSourceOf(host).text(HOST_PATHS.adopted), fixes),
    0o600,
  )
  return null
}

/**
 * Repairs damaged k3s settings in 60-adopted.yaml, using the original config that adoption saved in the
 * before-drover directory. A crash-looping k3s then recovers by itself.
 */
export const k3sRepairSettingsStep: StepModule<'k3s.repair-settings'> = {
  kind: 'k3s.repair-settings',
  check,
  note: async (host, { order }) => saveFiles(host, order, [HOST_PATHS.adopted]),
  apply,
  verify: async (host, context) => {
    const damaged = await damagedKeys(host, context)
    if (damaged.length > 0)
      throw new DroverError('step.tool', `still damaged in ${K3S_LAYOUT.adopted}: ${damaged.join(', ')}`)
    return {}
  },
  undo: undoFiles,
}
