import { compareK3sVersions } from '../../k3s/version.ts'

/**
 * The feature gates that a spec may set, each with the Kubernetes release that locked it to true
 * (kube_features.go), or null if none has. All of them exist from v1.32 to v1.36.
 */
export const GATE_LOCKED_FROM: Readonly<Record<string, string | null>> = {
  GracefulNodeShutdown: null,
  ImageVolume: 'v1.36',
  InPlacePodVerticalScaling: 'v1.35',
  NodeSwap: 'v1.34',
  SidecarContainers: 'v1.33',
  UserNamespacesSupport: 'v1.36',
}

/** Returns why this k3s version wouldn't start with these `Gate=bool` pairs, or null if it would. */
export const lockedGateError = (pairs: string, version: string): string | null => {
  for (const pair of pairs.split(',')) {
    const [gate = '', value] = pair.split('=')
    const from = Object.hasOwn(GATE_LOCKED_FROM, gate) ? GATE_LOCKED_FROM[gate] : null
    const isLocked = typeof from === 'string' && compareK3sVersions(version, `${from}.0+k3s0`) >= 0
    if (value === 'false' && isLocked)
      return `${gate} can't be turned off since Kubernetes ${from}: k3s wouldn't start`
  }
  return null
}
