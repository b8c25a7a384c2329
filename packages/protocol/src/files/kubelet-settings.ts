// The kubelet settings that both Drover and a user may write. The Drover agent has no YAML parser.
import { MEMORY_KUBELET_FILE, SHUTDOWN_KUBELET_FILE } from '../k3s/paths.ts'

const KUBELET_SETTINGS = [
  'shutdownGracePeriod',
  'shutdownGracePeriodCriticalPods',
  'shutdownGracePeriodByPodPriority',
  'GracefulNodeShutdown',
  'kubeReserved',
  'systemReserved',
  'evictionHard',
  'enforceNodeAllocatable',
] as const
export type KubeletSetting = (typeof KUBELET_SETTINGS)[number]

/** These settings matter only with such a value. */
const VALUES: Partial<Readonly<Record<KubeletSetting, RegExp>>> = {
  GracefulNodeShutdown: /^\s*false/,
  kubeReserved: /memory/,
  systemReserved: /memory/,
  evictionHard: /memory/,
  enforceNodeAllocatable: /^(?![^]*pods)/,
}

/** A map or list in flow style, or else the rest of the line and the block below it. */
const VALUE = /^(?:\s*[{[][^}\]]*|.*(?:\n(?:[ -].*)?)*)/

/** Lists the settings that a KubeletConfiguration in YAML or JSON has. */
export const kubeletSettingsIn = (config: string): readonly KubeletSetting[] => {
  const text = config.replaceAll('\r', '\n').replaceAll(/#.*|["']/g, '')
  return KUBELET_SETTINGS.filter((name) => {
    const [, rest] = text.split(new RegExp(`\\b${name} *:`), 2)
    return rest !== undefined && (VALUES[name]?.test(VALUE.exec(rest)?.[0] ?? '') ?? true)
  })
}

const GENERATED_FILES = ['00-k3s-defaults.conf', MEMORY_KUBELET_FILE, SHUTDOWN_KUBELET_FILE]

export const isUsersKubeletDropIn = (path: string): boolean =>
  /\/kubelet\.conf\.d\/.*\.conf$/.test(path) && !GENERATED_FILES.some((name) => path.endsWith(`/${name}`))
