import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { text } from 'node:stream/consumers'
import { type Artifact, STATIC_CHARTS_DIR } from '@drover/protocol'
import { createFakeIo } from '@drover/test/kit/cli/fake-io.ts'
import { createFolderHost, createTestSession } from '@drover/test/kit/cli/folder-host.ts'
import { expect, it } from 'vitest'
import type { Client, FileBody } from '../client/client.ts'
import { refillCache } from './refill-cache.ts'

const RESTIC = '/var/lib/drover/restic/restic'
const LOGGING_CLI = { '/usr/local/bin/drover': '#!/bin/sh\necho "$@" >>"$ROOT/imports"\n' }

const hashOf = (content: string): string => createHash('sha256').update(content).digest('hex')

/** Each file's content is its kind. */
const missing = (kind: Artifact['kind']): Artifact => ({
  sha256: hashOf(kind),
  name: kind,
  kind,
  version: '1',
  arch: 'amd64',
  size: kind.length,
  addedAt: 1,
  missing: true,
})

const coordinatorLacking = (kinds: readonly Artifact['kind'][]) => {
  const uploaded: string[] = []
  const list = () => kinds.filter((kind) => !uploaded.includes(kind)).map(missing)
  const io = createFakeIo({ answers: { 'GET /api/v1/artifacts': list } })
  const upload = async (_route: string, _input: unknown, { data }: FileBody) =>
    uploaded.push(await text(data))
  const client = { ...io.client(), upload } as unknown as Client
  return { uploaded, io: { ...io, client: () => client } }
}

it("imports restic on the coordinator's host", async () => {
  const { io } = coordinatorLacking(['restic'])
  const host = createFolderHost('two', { ...LOGGING_CLI, [RESTIC]: 'restic' })
  await refillCache(createTestSession(io), io, { host, others: [] })
  expect(readFileSync(`${host.folder}/imports`, 'utf8')).toBe(
    `artifacts import --version 1 --arch amd64 --kind restic ${host.folder}${RESTIC}\n`,
  )
})

it('copies each missing file once from the other hosts, and skips a host that lies about it', async () => {
  const { io, uploaded } = coordinatorLacking(['restic', 'k3s', 'chart', 'images'])
  const liar = createFolderHost('liar', {
    '/usr/local/bin/sha256sum': `#!/bin/sh\necho '${hashOf('restic')}  ${RESTIC}'\n`,
    [RESTIC]: 'forged',
  })
  const others = [
    liar,
    createFolderHost('three', { [RESTIC]: 'restic', [`${STATIC_CHARTS_DIR}/a.tgz`]: 'chart' }),
    createFolderHost('four', { [RESTIC]: 'restic', '/usr/local/bin/k3s': 'k3s' }),
  ]
  await refillCache(createTestSession(io), io, { host: createFolderHost('two', LOGGING_CLI), others })
  expect(uploaded).toEqual(['restic', 'chart', 'k3s'])
  expect(io.said.out).toContain('Skipping the copy on liar: it is damaged.')
})
