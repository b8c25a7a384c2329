import { formatMessage } from '@drover/protocol'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { startTestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { expect, it } from 'vitest'
import { findArtifacts } from './find-artifacts.ts'

it('reports image archives missing from the cache, only for the architectures in use', async () => {
  const coordinator = await startTestCoordinator()
  const archive = (arch: string) => [
    { name: `k3s-airgap-images-${arch}.tar.zst`, sha256: arch === 'amd64' ? 'a'.repeat(64) : 'b'.repeat(64) },
  ]
  const k3s = {
    version: 'v1.36.2+k3s1',
    sha256: { amd64: 'c'.repeat(64), arm64: 'd'.repeat(64) },
    images: { amd64: archive('amd64'), arm64: archive('arm64') },
  }
  const found = async (origin: 'cache' | 'release', ...archs: string[]): Promise<unknown> => {
    const spec = buildSpec({ k3s: { ...k3s, origin } })
    const { findings } = await findArtifacts(coordinator.context, spec, new Set(archs))
    return findings.map(({ level, said: message }) => `${level} ${formatMessage(message)}`)
  }
  expect(await found('cache', 'arm64')).toEqual([
    "fatal the coordinator's cache doesn't have k3s-airgap-images-arm64.tar.zst for arm64, as k3s.images names it",
  ])
  expect(await found('cache', 'arm64', 'amd64')).toHaveLength(2)
  expect(await found('release', 'arm64')).toEqual([])
  await coordinator.remove()
})
