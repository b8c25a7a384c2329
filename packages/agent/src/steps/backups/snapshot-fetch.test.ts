import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { DroverError, type StepParams, type TypedOrder } from '@drover/protocol'
import { executeStepOnFakeHost } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { fakeHostAt, orderForCase, STEP_TEST_PARAMS } from '@drover/test/contracts/step/step-case.ts'
import { withHostOverrides } from '@drover/test/kit/fake-host/override-host.ts'
import { describe, expect, it } from 'vitest'
import type { DownloadRequest } from '../../host/net.ts'

const fresh = createPreparedHostFactory()
const FOLDER = '/var/lib/drover/snapshots/older'
const SNAPSHOT = STEP_TEST_PARAMS['snapshot.fetch'].snapshot
const order = (change: Partial<StepParams<'snapshot.fetch'>['snapshot']> = {}): TypedOrder =>
  ({
    ...orderForCase('snapshot.fetch'),
    params: { ...STEP_TEST_PARAMS['snapshot.fetch'], snapshot: { ...SNAPSHOT, ...change } },
  }) as TypedOrder

describe('snapshot.fetch', () => {
  it('the snapshot.fetch step downloads the backup with its access ticket and stores it root-only', async () => {
    const root = await fresh('snapshot.fetch')
    const downloads: DownloadRequest[] = []
    const real = fakeHostAt(root)
    const host = withHostOverrides(real, {
      net: { download: (wanted) => (downloads.push(wanted), real.net.download(wanted)) },
    })
    expect(await executeStepOnFakeHost({ root, order: order(), host })).toMatchObject({
      type: 'DONE',
      result: { bytes: SNAPSHOT.bytes },
    })
    expect(downloads).toMatchObject([
      {
        url: 'https://10.0.0.1:8443/snapshots/copies/home/older/file',
        authorization: 'Ticket ticket-of-the-case',
        maxBytes: SNAPSHOT.bytes,
      },
    ])
    expect(JSON.parse(readFileSync(`${root}${FOLDER}/meta.json`, 'utf8'))).toEqual(SNAPSHOT)
    expect(
      [FOLDER, `${FOLDER}/state.db`, `${FOLDER}/meta.json`].map(
        (path) => statSync(`${root}${path}`).mode & 0o777,
      ),
    ).toEqual([0o700, 0o600, 0o600])
  })

  it('a downloaded etcd snapshot is stored as etcd.db', async () => {
    const root = await fresh('snapshot.fetch')
    expect(await executeStepOnFakeHost({ root, order: order({ datastore: 'etcd' }) })).toMatchObject({
      type: 'DONE',
    })
    expect(readdirSync(`${root}${FOLDER}`)).toEqual(['etcd.db', 'meta.json'])
  })

  it('a k3s agent fetches without the server token, but only if it has room to restore too', async () => {
    const root = await fresh('snapshot.fetch')
    const { params, ...rest } = order({ token: 'f'.repeat(12) })
    const onAgent = { ...rest, params: { ...params, onAgent: true } } as TypedOrder
    const host = withHostOverrides(fakeHostAt(root), { files: { freeBytes: async () => 100 * 2 ** 20 } })
    expect(JSON.stringify(await executeStepOnFakeHost({ root, order: onAgent, host }))).toContain(
      'step.space',
    )
    const other = await fresh('snapshot.fetch')
    expect(await executeStepOnFakeHost({ root: other, order: onAgent })).toMatchObject({ type: 'DONE' })
  })

  it('replaces a corrupt or incomplete local snapshot', async () => {
    const root = await fresh('snapshot.fetch')
    mkdirSync(`${root}${FOLDER}`, { recursive: true })
    writeFileSync(`${root}${FOLDER}/state.db`, 'rotten')
    writeFileSync(`${root}${FOLDER}/meta.json`, JSON.stringify(SNAPSHOT))
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({ type: 'DONE' })
    expect(readFileSync(`${root}${FOLDER}/state.db`).length).toBe(SNAPSHOT.bytes)
  })

  it('leaves nothing behind when the download has the wrong hash', async () => {
    const root = await fresh('snapshot.fetch')
    const real = fakeHostAt(root)
    const host = withHostOverrides(real, {
      net: {
        download: async (wanted) => ({ ...(await real.net.download(wanted)), sha256: 'd'.repeat(64) }),
      },
    })
    expect(await executeStepOnFakeHost({ root, order: order(), host })).toMatchObject({
      type: 'FAILED',
      code: 'copy.damaged',
      undone: 'undone',
    })
    expect(existsSync(`${root}/var/lib/drover/snapshots`)).toBe(false)
  })

  it.each<[string, Partial<typeof SNAPSHOT>, string]>([
    ['of another cluster', { cluster: 'other' as typeof SNAPSHOT.cluster }, 'order.claim'],
    ['that another token opens', { token: '0123456789ab' }, 'snapshot.token'],
    ['that does not fit', { bytes: 10 ** 13 }, 'step.space'],
  ])('refuses to fetch a snapshot %s', async (_what, change, code) => {
    const root = await fresh('snapshot.fetch')
    expect(await executeStepOnFakeHost({ root, order: order(change) })).toMatchObject({
      type: 'FAILED',
      code,
      undone: 'nothing-to-undo',
    })
  })

  it('does not overwrite a different snapshot with the same name', async () => {
    const root = await fresh('snapshot.fetch')
    await executeStepOnFakeHost({ root, order: order() })
    expect(
      await executeStepOnFakeHost({
        root,
        order: { ...order({ sha256: 'e'.repeat(64) }), attempt: 2 } as TypedOrder,
      }),
    ).toMatchObject({ type: 'FAILED', code: 'snapshot.exists' })
    expect(readdirSync(`${root}${FOLDER}`)).toEqual(['meta.json', 'state.db'])
  })

  it('fails with copy.unreached when the coordinator is unreachable', async () => {
    const root = await fresh('snapshot.fetch')
    const download = () => Promise.reject(new DroverError('binary.origin', 'no way'))
    const host = withHostOverrides(fakeHostAt(root), { net: { download } })
    expect(await executeStepOnFakeHost({ root, order: order(), host })).toMatchObject({
      type: 'FAILED',
      code: 'copy.unreached',
      message: 'no way',
    })
  })
})
