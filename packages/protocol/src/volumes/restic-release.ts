export const RESTIC_VERSION = '0.18.1'

const SHA256 = {
  amd64: '680838f19d67151adba227e1570cdd8af12c19cf1735783ed1ba928bc41f363d',
  arm64: '87f53fddde38764095e9c058a3b31834052c37e5826d2acf34e18923c006bd45',
} as const

export type ResticRelease = Readonly<Record<'name' | 'url' | 'sha256', string>>

/** The pinned release of restic, which is published as one program compressed with bzip2. */
export const resticReleaseFor = (arch: keyof typeof SHA256): ResticRelease => {
  const name = `restic_${RESTIC_VERSION}_linux_${arch}.bz2`
  const url = `https://github.com/restic/restic/releases/download/v${RESTIC_VERSION}/${name}`
  return { name, url, sha256: SHA256[arch] }
}
