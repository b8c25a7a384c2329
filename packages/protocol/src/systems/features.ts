import { compareK3sVersions, parseK3sVersion } from '../k3s/version.ts'

/** The oldest k3s that Drover creates a cluster with. */
export const OLDEST_NEW_K3S = 'v1.32.4+k3s1'
/** The oldest k3s that Drover adopts and manages, so that it can be upgraded. */
export const OLDEST_ADOPTABLE_K3S = 'v1.28.0+k3s1'

/**
 * The k3s releases of each month in which a feature was added. k3s adds a feature to all maintained minor
 * versions in the same month.
 */
const RELEASES = {
  october2023: ['1.28.3'],
  november2023: ['1.28.4'],
  january2024: ['1.28.6', '1.29.1'],
  april2024: ['1.28.9', '1.29.4'],
  june2024: ['1.28.11', '1.29.6', '1.30.2'],
  july2024: ['1.28.12', '1.29.7', '1.30.3'],
  august2024: ['1.28.13', '1.29.8', '1.30.4'],
  october2024: ['1.28.15', '1.29.10', '1.30.6', '1.31.2'],
  november2024: ['1.29.11', '1.30.7', '1.31.3'],
  december2024: ['1.29.12', '1.30.8', '1.31.4'],
  march2025: ['1.29.15', '1.30.11', '1.31.7', '1.32.3'],
  april2025: ['1.30.12', '1.31.8', '1.32.4'],
} as const

/**
 * The features that Drover or a spec may use but that some k3s releases since v1.28 lack. Each maps to the
 * first releases that have the feature.
 */
const FEATURES = {
  // etcd's HTTP port 2382, and the Node condition EtcdIsVoter.
  etcd: RELEASES.november2023,
  'rotate server-token': RELEASES.october2023,
  'rotate agent-token': RELEASES.october2023,
  // Earlier releases don't renew all certificates of an agent.
  'rotate certificates': RELEASES.april2024,
  // Earlier releases also replace the token list and the IPsec key when they rotate the CA.
  'rotate ca': RELEASES.october2024,
  // Earlier releases ignore the variable, and set it themselves.
  K3S_DATA_DIR: RELEASES.august2024,
  // The field valuesSecrets of a HelmChart. An earlier release would install the chart without its values.
  'secret chart values': RELEASES.april2025,
  'chart traefik 34': ['1.32.2'],
  'chart traefik 37': ['1.32.10', '1.33.6', '1.34.2'],
  'chart traefik 38': ['1.32.11+k3s3', '1.33.7+k3s3', '1.34.3+k3s3', '1.35.0+k3s3'],
  'chart traefik 39': ['1.32.13', '1.33.9', '1.34.5', '1.35.2'],
  'chart traefik 40': ['1.33.13', '1.34.9', '1.35.6', '1.36.2'],
  'chart traefik 41': ['1.37.0'],
  'chart gateway-api-crd': ['1.37.0'],
  'kubelet drop-ins': ['1.32.0'],
  'kubelet-arg fail-cgroupv1': ['1.31.0'],
  'option image-service-endpoint': RELEASES.october2023,
  'option disable-apiserver-lb': RELEASES.november2023,
  'option default-runtime': ['1.28.5'],
  'option embedded-registry': RELEASES.january2024,
  'option disable-default-registry-endpoint': RELEASES.january2024,
  'option supervisor-metrics': RELEASES.june2024,
  'option write-kubeconfig-group': RELEASES.june2024,
  'option etcd-s3-proxy': RELEASES.july2024,
  'option etcd-s3-config-secret': RELEASES.july2024,
  'option node-internal-dns': RELEASES.december2024,
  'option node-external-dns': RELEASES.december2024,
  'option nonroot-devices': RELEASES.november2024,
  'option apiserver-bind-address': RELEASES.december2024,
  'option apiserver-port': RELEASES.december2024,
  'option supervisor-port': RELEASES.december2024,
  'option etcd-s3-session-token': ['1.29.14', '1.30.10', '1.31.6', '1.32.2'],
  'option etcd-snapshot-reconcile-interval': RELEASES.march2025,
  'option secrets-encryption-provider': RELEASES.april2025,
  'option etcd-s3-bucket-lookup-type': ['1.30.13', '1.31.9', '1.32.5', '1.33.1'],
  'option etcd-s3-retention': ['1.31.12', '1.32.8', '1.33.4'],
  'option helm-controller-arg': ['1.33.13+k3s2', '1.34.10', '1.35.7', '1.36.3'],
  'option write-kubeconfig-name': ['1.37.0'],
  'option etcd-snapshot-restrictions': ['1.34.13', '1.35.10', '1.36.6', '1.37.2'],
  'option apiserver-lb-policy': ['1.35.12', '1.36.8', '1.37.4'],
} as const

export type K3sFeature = keyof typeof FEATURES | `${'chart' | 'option' | 'rotate'} ${string}`

/** Returns the release to upgrade to for a feature, or null if this release has it. */
export const firstReleaseWith = (feature: K3sFeature, version: string): string | null => {
  const features: Readonly<Record<string, readonly string[] | undefined>> = FEATURES
  const first = features[feature]
    ?.map((number) => `v${number}${number.includes('+') ? '' : '+k3s1'}`)
    .find((tag) => parseK3sVersion(tag)[1] >= parseK3sVersion(version)[1])
  return first !== undefined && compareK3sVersions(version, first) < 0 ? first : null
}
