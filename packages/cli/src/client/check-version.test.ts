import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import { CliError, UnsupportedRequestError } from '../cli-error.ts'
import { withVersionCheck } from './check-version.ts'

beforeAll(() => void vi.stubEnv('DROVER_VERSION', '0.40.2'))
afterAll(() => void vi.unstubAllEnvs())

const having = (version: string) => vi.fn<() => Promise<string>>().mockResolvedValue(version)

it.each(['0.39.9', '0.5.0', '0.39.0-abcdef123456'])(
  'no spec is sent to a coordinator of %s',
  async (version) => {
    const send = vi.fn<() => Promise<string>>()
    await expect(withVersionCheck('cluster.forecast', having(version), send)).rejects.toMatchObject({
      exitCode: 3,
      message: expect.stringContaining(version) as string,
      remedy: expect.stringContaining('drover upgrade coordinator') as string,
    })
    expect(send).not.toHaveBeenCalled()
  },
)

it.each(['0.40.0', '0.40.2-abcdef123456', '0.100.0', '1.0.0'])(
  'a coordinator of %s gets a spec',
  async (version) => {
    expect(await withVersionCheck('cluster.forecast', having(version), async () => 'plan')).toBe('plan')
  },
)

it("a request that succeeds or is refused doesn't read the version", async () => {
  const readVersion = having('0.5.0')
  const refusal = new CliError(1, 'there is no host called one')
  expect(await withVersionCheck('agent-update.read', readVersion, async () => 'settings')).toBe('settings')
  await expect(withVersionCheck('host.read', readVersion, () => Promise.reject(refusal))).rejects.toBe(
    refusal,
  )
  expect(readVersion).not.toHaveBeenCalled()
})

it("a request that isn't understood is blamed on the version only if the coordinator is older", async () => {
  const missing = new UnsupportedRequestError(1, 'there is no such route', { code: 'resource.unknown' })
  const send = () => Promise.reject(missing)
  await expect(withVersionCheck('etcd.read', having('0.40.0'), send)).rejects.toBe(missing)
  // With its code, the error would be taken for a missing resource.
  await expect(withVersionCheck('etcd.read', having('0.5.0'), send)).rejects.toMatchObject({
    code: null,
    message: expect.stringMatching(/no such route.*0\.5\.0.*0\.40\.2/) as string,
    remedy: expect.stringContaining('drover upgrade coordinator') as string,
  })
})
