import { k3sUnitOf } from '@drover/protocol'
import type { HostCheck } from './check.ts'

export const checkPageSize: HostCheck = ({ measured: { traits } }) => {
  const kb = traits?.pageKb
  if (kb === undefined) return null
  return kb > 4 ? [['note', { kb }]] : []
}

export const checkNvidiaRuntime: HostCheck = ({ measured: { traits } }) => {
  if (traits?.gpus === undefined || traits.nvidia === undefined) return null
  return traits.gpus.includes('nvidia') && !traits.nvidia.runtime ? [['note']] : []
}

/**
 * Reports that k3s needs a restart to detect an installed NVIDIA runtime. Passes if k3s has never started,
 * because it will detect it then.
 */
export const checkNvidiaRestart: HostCheck = ({ measured: { traits }, role }) => {
  if (traits?.gpus === undefined || traits.nvidia === undefined) return null
  const { runtime, known } = traits.nvidia
  return traits.gpus.includes('nvidia') && runtime && known === false
    ? [['note', { unit: k3sUnitOf(role) }]]
    : []
}
