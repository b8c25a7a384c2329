import { expect, it } from 'vitest'
import { k3sBinaryAssetName, k3sReleaseUrl } from './version.ts'

it('k3s download URLs percent-encode the plus sign of the release tag', () => {
  expect(k3sReleaseUrl('https://example/d/', 'v1.36.2+k3s1', k3sBinaryAssetName('amd64'))).toBe(
    'https://example/d/v1.36.2%2Bk3s1/k3s',
  )
  expect(k3sBinaryAssetName('arm64')).toBe('k3s-arm64')
})
