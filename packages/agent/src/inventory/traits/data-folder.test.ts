import { mkdirSync, mkdtempSync, rmSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import type { CollectorContext } from '../collector.ts'
import { readOldK3sData } from './data-folder.ts'

const data = mkdtempSync(join(tmpdir(), 'drover-old-data-'))
afterAll(() => rmSync(data, { recursive: true }))

const write = (path: string, mb: number): void => {
  const file = join(data, path)
  mkdirSync(dirname(file), { recursive: true })
  writeFileSync(file, '')
  truncateSync(file, mb * 1_048_576)
}

it('measures the disk space of unused k3s releases, old etcd data, old certificates and images', async () => {
  const tools = { data } as CollectorContext
  const nothing = { releases: { mb: 0, folders: [] }, etcdMb: 0, certificatesMb: 0, imagesMb: 0 }
  expect(await readOldK3sData(tools)).toEqual(nothing)
  const releases = ['a', 'b', 'c', 'd', 'e'].map((digit) => digit.repeat(64))
  for (const release of releases) write(`data/${release}/bin/k3s`, 3)
  const [current = '', previous = '', named = '', ...old] = releases
  symlinkSync(join(data, 'data', current), join(data, 'data/current'))
  symlinkSync(join(data, 'data', previous), join(data, 'data/previous'))
  mkdirSync(join(data, 'agent/etc/containerd'), { recursive: true })
  writeFileSync(join(data, 'agent/etc/containerd/config.toml'), `bin_dir = "/x/data/${named}/bin"\n`)
  write('data/cni/bridge', 9)
  write('server/db/etcd-old-1766200000/member/snap/db', 5)
  write('server/db/etcd/member/snap/db', 50)
  write('server/tls-1766200000/client-ca.crt', 1)
  write('agent/tls-1766200000/client-ca.crt', 1)
  write('server/tls/client-ca.crt', 1)
  write('agent/containerd/io.containerd.content.v1.content/blobs/sha256/0a', 7)
  expect(await readOldK3sData(tools)).toEqual({
    releases: { mb: 6, folders: old },
    etcdMb: 5,
    certificatesMb: 2,
    imagesMb: 7,
  })
})
