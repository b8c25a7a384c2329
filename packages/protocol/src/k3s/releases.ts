/** The base URL of upstream k3s releases. Files are at `<base>/<version>/<file>`. */
export const K3S_RELEASES_URL = 'https://github.com/k3s-io/k3s/releases/download'

/** Returns the file name of the k3s binary in a release. */
export const k3sBinaryAssetName = (arch: 'amd64' | 'arm64'): string =>
  arch === 'arm64' ? 'k3s-arm64' : 'k3s'

export const k3sReleaseUrl = (base: string, version: string, file: string): string =>
  `${base.replace(/\/+$/, '')}/${version.replaceAll('+', '%2B')}/${file}`
