import { createHash } from 'node:crypto'
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  readlinkSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { DroverError, K3S_LAYOUT, type StepParams, type TypedOrder } from '@drover/protocol'
import { executeStepOnFakeHost, captureHostState } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { fakeHostAt, orderForCase, STEP_TEST_PARAMS } from '@drover/test/contracts/step/step-case.ts'
import {
  createFakeHost,
  fakeK3sBinary,
  powerCycle,
  readK3sEventLog,
} from '@drover/test/kit/fake-host/fake-host.ts'
import { withHostOverrides } from '@drover/test/kit/fake-host/override-host.ts'
import { describe, expect, it } from 'vitest'
import { readFacts } from '../../facts/read-facts.ts'
import { FACT_READERS } from '../../facts/readers/index.ts'
import type { HostWriter } from '../../host/host.ts'
import { interceptMutations } from '../../host/intercept-mutations.ts'

const fresh = createPreparedHostFactory()
const order = (change: Partial<StepParams<'binary.install'>> = {}, place = 0): TypedOrder =>
  ({
    ...orderForCase('binary.install', place),
    params: { ...STEP_TEST_PARAMS['binary.install'], ...change },
  }) as TypedOrder
const shaOf = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex')
const hostServing = (root: string, bytes: Uint8Array): HostWriter =>
  createFakeHost({ root, origin: () => bytes })
const text = (value: string): Uint8Array => new TextEncoder().encode(value)

describe('binary.install', () => {
  it.each([
    ['a web page', text('<html>sign in first</html>'), 'binary.unrunnable'],
    ['a k3s of another version', fakeK3sBinary('v1.35.0+k3s1'), 'binary.unrunnable'],
    ['an empty file', new Uint8Array(), 'binary.unrunnable'],
  ])('the binary.install step rejects %s even if it has the expected hash', async (_name, bytes, code) => {
    const root = await fresh('binary.install')
    const before = captureHostState(root)
    const end = await executeStepOnFakeHost({
      root,
      order: order({ sha256: shaOf(bytes), images: [] }),
      host: hostServing(root, bytes),
    })
    expect(end).toMatchObject({ type: 'FAILED', code, undone: 'undone' })
    expect(captureHostState(root)).toEqual(before)
  })

  it('rejects a download with the wrong hash and reports both hashes', async () => {
    const root = await fresh('binary.install')
    const end = await executeStepOnFakeHost({
      root,
      order: order(),
      host: hostServing(root, text('something else')),
    })
    expect(end).toMatchObject({ type: 'FAILED', code: 'binary.hash', undone: 'undone' })
    expect('evidence' in end ? end.evidence : '').toContain(shaOf(text('something else')))
  })

  it.each([['release'], ['cache'], ['file']] as const)(
    'the binary.install step fails when the binary is missing from its download source (%s)',
    async (origin) => {
      const root = await fresh('binary.install')
      const host = createFakeHost({ root, origin: () => null })
      expect(await executeStepOnFakeHost({ root, order: order({ origin }), host })).toMatchObject({
        type: 'FAILED',
        code: 'binary.origin',
        undone: 'undone',
      })
    },
  )

  it('the binary.install step runs kubectl to unpack k3s on the first install, but not on an upgrade', async () => {
    const root = await fresh('binary.install')
    const kubectlCalls: string[] = []
    const offered = hostServing(root, fakeK3sBinary('v1.36.2+k3s1'))
    const kubectl: HostWriter['kube']['kubectl'] = (args, ms) => (
      kubectlCalls.push(args.join(' ')),
      offered.kube.kubectl(args, ms)
    )
    const host = withHostOverrides(offered, { kube: { kubectl } })
    const installed = order({ sha256: shaOf(fakeK3sBinary('v1.36.2+k3s1')), images: [] })
    expect(await executeStepOnFakeHost({ root, order: installed, host })).toMatchObject({ type: 'DONE' })
    expect([kubectlCalls, existsSync(`${root}/var/lib/rancher/k3s/data/current/bin`)]).toEqual([
      ['version --client'],
      true,
    ])
    const later = order(
      { sha256: shaOf(fakeK3sBinary('v1.36.3+k3s1')), version: 'v1.36.3+k3s1', images: [] },
      1,
    )
    const newer = withHostOverrides(hostServing(root, fakeK3sBinary('v1.36.3+k3s1')), { kube: { kubectl } })
    expect(await executeStepOnFakeHost({ root, order: later, host: newer })).toMatchObject({ type: 'DONE' })
    expect(kubectlCalls).toEqual(['version --client'])
  })

  it('the binary.install step installs any file in the import directory that has the right hash', async () => {
    const root = await fresh('binary.install')
    mkdirSync(`${root}/var/lib/drover/import`)
    writeFileSync(`${root}/var/lib/drover/import/other`, 'other')
    writeFileSync(`${root}/var/lib/drover/import/brought by hand`, fakeK3sBinary('v1.36.2+k3s1'))
    const end = await executeStepOnFakeHost({ root, order: order({ origin: 'file', images: [] }) })
    expect(end).toMatchObject({ type: 'DONE', result: { from: 'file' } })
    const [brought, installed] = ['var/lib/drover/import/brought by hand', 'usr/local/bin/k3s'].map((path) =>
      statSync(`${root}/${path}`),
    )
    expect(installed?.ino).not.toBe(brought?.ino)
    expect(brought?.mode).toBe(0o100644)
  })

  it('removes partial downloads after a timeout in the middle of an image', async () => {
    const root = await fresh('binary.install')
    const before = captureHostState(root)
    const incoming = `${root}/var/lib/rancher/k3s/agent/images/.k3s-airgap-images-amd64.tar.zst.drover-incoming`
    let undoing = false
    const host = interceptMutations(fakeHostAt(root), async (name, what, go) => {
      if (existsSync(incoming) && name !== 'files.remove')
        throw new DroverError('step.timeout', 'not done in time')
      if (name === 'files.remove' && what.endsWith('.drover-incoming') && !undoing) {
        undoing = true
        throw new DroverError('step.timeout', 'not done in time')
      }
      return go()
    })
    expect(await executeStepOnFakeHost({ root, order: order(), host })).toMatchObject({
      type: 'FAILED',
      code: 'step.timeout',
      undone: 'undone',
    })
    expect(existsSync(incoming)).toBe(false)
    expect(captureHostState(root)).toEqual(before)
  })

  it('refuses to replace a k3s that Drover did not install, unless it is the identical file', async () => {
    const root = await fresh('binary.install')
    writeFileSync(`${root}/usr/local/bin/k3s`, fakeK3sBinary('v1.30.0+k3s1'), { mode: 0o755 })
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({
      type: 'FAILED',
      code: 'k3s.foreign',
      undone: 'nothing-to-undo',
    })
    writeFileSync(`${root}/usr/local/bin/k3s`, fakeK3sBinary('v1.36.2+k3s1'), { mode: 0o755 })
    expect(await executeStepOnFakeHost({ root, order: order({ images: [] }, 1) })).toMatchObject({
      type: 'DONE',
      result: { from: 'present', bytes: 0 },
    })
  })

  it('refuses a host with a k3s unit that Drover did not install', async () => {
    const root = await fresh('binary.install')
    writeFileSync(
      `${root}/etc/systemd/system/k3s.service`,
      '[Service]\nExecStart=/usr/local/bin/k3s server\n',
    )
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({
      type: 'FAILED',
      code: 'k3s.foreign',
    })
  })

  it("does not replace the host's own kubectl with a link", async () => {
    const root = await fresh('binary.install')
    writeFileSync(`${root}/usr/local/bin/kubectl`, 'mine', { mode: 0o755 })
    await executeStepOnFakeHost({ root, order: order() })
    expect(readFileSync(`${root}/usr/local/bin/kubectl`, 'utf8')).toBe('mine')
    expect(readlinkSync(`${root}/usr/local/bin/crictl`)).toBe('k3s')
    const installed = JSON.parse(readFileSync(`${root}/var/lib/drover/k3s-installed.json`, 'utf8')) as {
      links: string[]
    }
    expect(installed.links).toEqual(['/usr/local/bin/crictl', '/usr/local/bin/ctr'])
  })

  it('keeps the previous binary on upgrade', async () => {
    const root = await fresh('k3s.config')
    const next = fakeK3sBinary('v1.36.3+k3s1')
    const end = await executeStepOnFakeHost({
      root,
      order: order({ version: 'v1.36.3+k3s1', sha256: shaOf(next), images: [] }, 1),
      host: hostServing(root, next),
    })
    expect(end).toMatchObject({ type: 'DONE', result: { bytes: next.length, from: 'release' } })
    expect(readFileSync(`${root}/var/lib/drover/previous/k3s`)).toEqual(
      Buffer.from(fakeK3sBinary('v1.36.2+k3s1')),
    )
  })

  describe('a restart with keepsBinary while an upgrade is staged', () => {
    const start = orderForCase('k3s.start', 2)
    const params = { ...start.params, restartFor: 'CertificateExpiring', keepsBinary: true }
    const restart = (root: string) =>
      executeStepOnFakeHost({ root, order: { ...start, params } as typeof start })
    const startsOf = (root: string): number =>
      readK3sEventLog(root).filter((line) => line === 'start server').length
    const staged = async (): Promise<string> => {
      const root = await fresh('snapshot.delete')
      const next = fakeK3sBinary('v1.36.3+k3s1')
      const upgrade = order({ version: 'v1.36.3+k3s1', sha256: shaOf(next), images: [] }, 1)
      await executeStepOnFakeHost({ root, order: upgrade, host: hostServing(root, next) })
      return root
    }

    it('restarts the old binary, and leaves the new one for the upgrade', async () => {
      const root = await staged()
      const k3s = () => FACT_READERS.k3s(fakeHostAt(root))
      expect(await restart(root)).toMatchObject({ type: 'DONE' })
      expect(readFileSync(`${root}/usr/local/bin/k3s`, 'utf8')).toContain('v1.36.2+k3s1')
      expect([startsOf(root), await k3s()]).toMatchObject([2, { current: false, runs: 'v1.36.2+k3s1' }])
      await executeStepOnFakeHost({ root, order: orderForCase('k3s.start', 3) })
      expect(await k3s()).toMatchObject({ current: true, runs: 'v1.36.3+k3s1' })
    })

    it('is refused if it would apply new settings', async () => {
      const root = await staged()
      appendFileSync(root + K3S_LAYOUT.dropIn, 'disable: traefik\n')
      expect(await restart(root)).toHaveProperty('message', expect.stringContaining('another change'))
      expect(startsOf(root)).toBe(1)
    })
  })

  it('an upgrade stages the new k3s binary, and the old one stays in use until k3s.start, even on reboot', async () => {
    const root = await fresh('snapshot.delete')
    const next = fakeK3sBinary('v1.36.3+k3s1')
    const running = (): string => readFileSync(`${root}/usr/local/bin/k3s`, 'utf8')
    const facts = async () =>
      (await readFacts({ host: fakeHostAt(root), cluster: async () => ({ ready: true, nodes: null }) })).facts
    const upgrade = order({ version: 'v1.36.3+k3s1', sha256: shaOf(next), images: [] }, 1)
    expect(
      await executeStepOnFakeHost({ root, order: upgrade, host: hostServing(root, next) }),
    ).toMatchObject({
      type: 'DONE',
    })
    powerCycle(root)
    expect(running()).toContain('v1.36.2+k3s1')
    expect(await facts()).toMatchObject({ binary: { version: 'v1.36.3+k3s1' }, k3s: { current: false } })

    const back = order({ images: [] }, 2)
    expect(await executeStepOnFakeHost({ root, order: back })).toMatchObject({
      type: 'DONE',
      result: { from: 'present' },
    })
    expect(existsSync(`${root}/usr/local/bin/k3s-next`)).toBe(false)
    expect(await facts()).toMatchObject({ binary: { version: 'v1.36.2+k3s1' } })

    const again = { ...upgrade, id: orderForCase('binary.install', 3).id }
    expect(await executeStepOnFakeHost({ root, order: again, host: hostServing(root, next) })).toMatchObject({
      type: 'DONE',
    })
    expect(await executeStepOnFakeHost({ root, order: orderForCase('k3s.start', 4) })).toMatchObject({
      type: 'DONE',
    })
    expect(running()).toContain('v1.36.3+k3s1')
    expect(existsSync(`${root}/usr/local/bin/k3s-next`)).toBe(false)
    expect(await facts()).toMatchObject({ k3s: { current: true, runs: 'v1.36.3+k3s1' } })
  })

  it('the binary.install step fails and changes nothing when the disk is full', async () => {
    const root = await fresh('binary.install')
    const host = withHostOverrides(fakeHostAt(root), { files: { freeBytes: async () => 10_000_000 } })
    expect(await executeStepOnFakeHost({ root, order: order(), host })).toMatchObject({
      type: 'FAILED',
      code: 'step.space',
      undone: 'nothing-to-undo',
    })
  })
})
