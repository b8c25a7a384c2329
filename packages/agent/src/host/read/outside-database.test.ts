import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { createFileReader } from '../real/read-files.ts'
import { findOutsideDatabase } from './outside-database.ts'

const UID = '0b1c2d3e-1111-2222-3333-444455556666'
const mount = (device: string, root: string, point: string) =>
  `1 0 ${device} ${root} ${point} rw - ext4 x rw\n`
const CLAIM = mount('8:1', '/storage/data', '/data')
const OTHER_MOUNTS =
  mount('0:50', '/', '/') +
  mount('8:1', '/storage/other', '/other') +
  mount('8:1', '/k3s/io.containerd.grpc.v1.cri/containers/1f/volumes/2e', '/data/db') +
  mount('8:1', `/kubelet/pods/${UID}/volumes/kubernetes.io~empty-dir/scratch`, '/scratch')

it.each([
  ["an image's VOLUME below the claim", { file: '/data/db/ibdata1' }, '/data/db'],
  ['an emptyDir', { file: '/scratch/appendonly.aof.1.incr.aof' }, '/scratch'],
  ["the container's own layer", { file: '/app/notes.db-wal' }, '/app'],
  ['its claim', { file: '/data/notes.db-wal' }, undefined],
  ['another claim', { file: '/other/ibdata1' }, undefined],
  ['a cache', { file: '/root/.cache/index.sqlite' }, undefined],
  ['a file that it only reads', { file: '/app/cities.sqlite', flags: '0100000' }, undefined],
  ['a sidecar', { file: '/scratch/positions.sqlite', claim: '' }, undefined],
  ['another pod', { file: '/app/notes.db-wal', pod: UID.replace('0', '9') }, undefined],
])('a database in %s', async (_title, given, expected) => {
  const { file, flags, claim, pod } = { flags: '0100002', claim: CLAIM, pod: UID, ...given }
  const root = mkdtempSync(join(tmpdir(), 'drover-proc-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  for (const folder of ['self', '7/fd', '7/fdinfo']) mkdirSync(`${root}/proc/${folder}`, { recursive: true })
  writeFileSync(`${root}/proc/self/mountinfo`, mount('8:1', '/', '/'))
  writeFileSync(`${root}/proc/7/mountinfo`, claim + OTHER_MOUNTS)
  writeFileSync(`${root}/proc/7/cgroup`, `0::/kubepods/pod${pod}/1f\n`)
  writeFileSync(`${root}/proc/7/fdinfo/3`, `pos:\t0\nflags:\t${flags}\n`)
  symlinkSync(file, `${root}/proc/7/fd/3`)
  const found = await findOutsideDatabase({ files: createFileReader(root) }, [UID], ['/storage/data'])
  expect(found?.folder).toBe(expected)
})
