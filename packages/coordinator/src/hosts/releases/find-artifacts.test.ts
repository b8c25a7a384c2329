import { formatMessage } from '@drover/protocol'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { startTestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { SMALL_SPEC } from '@drover/test/kit/coordinator/drive.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { describe, expect, it } from 'vitest'
import { writeArtifact } from '../../store/artifacts.ts'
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

describe('a cache that has lost a binary', () => {
  const fixture = useSite()

  it('refuses the upgrade to it, but not the running version', async () => {
    await fixture.approve(await fixture.forecast(SMALL_SPEC))
    await fixture.until('done')
    const levelFor = async (version: string, sha256: string) => {
      const file = { name: 'k3s', kind: 'k3s', version, arch: 'amd64', size: 1, addedAt: 1, sha256 } as const
      await writeArtifact(fixture.coordinator.context.db, file)
      const spec = SMALL_SPEC.replace(/k3s: .*/, `k3s: { version: ${version}, origin: cache }`)
      const { text } = await fixture.forecast(spec)
      return /"level":"(\w+)","said":\{"code":"finding.artifact-missing"/.exec(text)?.[1]
    }
    expect(await levelFor('v1.36.2+k3s1', 'a'.repeat(64))).toBe('note')
    expect(await levelFor('v1.36.3+k3s1', 'b'.repeat(64))).toBe('fatal')
  })
})
