import { expect, it } from 'vitest'
import { latestManifestWarning } from './addon-errors.ts'

const PATH = '/var/lib/rancher/k3s/server/manifests/drover-apps.yaml'
const event = (at: number, reason: string, rest = ''): object => ({
  type: reason.endsWith('Failed') ? 'Warning' : 'Normal',
  reason,
  message: `Applying manifest at "${PATH}"${rest}`,
  metadata: { resourceVersion: String(at) },
})
const warningFor = (...items: readonly object[]): string | null =>
  latestManifestWarning(JSON.stringify({ items }))
const FAILED = event(99, 'ApplyManifestFailed', ' failed: the server could not find the requested resource')

it("returns the error of a manifest's last apply attempt, or null if it succeeded", () => {
  const why = 'the server could not find the requested resource'
  expect(warningFor(event(98, 'AppliedManifest'), FAILED, event(100, 'ApplyingManifest'))).toBe(why)
  expect(warningFor(FAILED, event(101, 'AppliedManifest'))).toBeNull()
  expect([warningFor(), latestManifestWarning('ok')]).toEqual([null, null])
})
