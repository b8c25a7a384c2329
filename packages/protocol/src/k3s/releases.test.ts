import { expect, it } from 'vitest'
import { releaseBinaryName, releaseUrl } from './releases.ts'

it('k3s download URLs percent-encode the plus sign of the release tag', () => {
  expect(releaseUrl('https://example/d/', 'v1.36.2+k3s1', releaseBinaryName('amd64'))).toBe(
    'https://example/d/v1.36.2%2Bk3s1/k3s',
  )
  expect(releaseBinaryName('arm64')).toBe('k3s-arm64')
})
