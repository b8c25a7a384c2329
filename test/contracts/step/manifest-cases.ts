import { renderManifest, textDigest } from '@drover/protocol'

export const MANIFEST = renderManifest({ charts: [], pods: ['default/web-'] }, 'kind: Deployment\n')

/** A manifest that refers to a named secret. */
export const SECRET_MANIFEST = renderManifest(
  { charts: [], pods: [] },
  'stringData:\n  password: ${secret:db}\n',
)

/** Returns the manifest that the coordinator serves at a URL, or null. */
export const fakeManifestDownload = (url: string): Uint8Array | null => {
  const manifest = [MANIFEST, SECRET_MANIFEST].find((text) =>
    url.endsWith(`/artifacts/sha256/${textDigest(text)}`),
  )
  return manifest === undefined ? null : new TextEncoder().encode(manifest)
}
