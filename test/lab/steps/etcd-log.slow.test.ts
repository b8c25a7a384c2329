import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, cpSync, mkdtempSync, readFileSync, rmSync, truncateSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { encodeCommitFrame, parseWalSegment } from '../../../packages/agent/src/core/etcd/wal.ts'
import { type Lab, openLab } from '../lab.ts'
import { ensureRootImage, etcdBinaryOf } from '../root-image.ts'
import { skipOrFail } from '../skip-or-fail.ts'
import { until } from '../until.ts'

type EtcdResponse = { header: { member_id: string }; leader?: string; kvs?: unknown }

const KEY = btoa('last-write')
const peerUrl = (member: number) => `http://127.0.0.${member}:2380`
const clientUrl = (member: number) => `http://127.0.0.${member}:2379`

describe.skipIf(skipOrFail())("a real etcd's log, whose last entry isn't marked as committed", () => {
  const folder = mkdtempSync(join(tmpdir(), 'drover-etcd-log-'))
  let lab: Lab
  let binary: string

  const start = (member: number, data: string, ...more: string[]) =>
    lab.admin.spawn(
      [
        binary,
        `--name=${member}`,
        `--data-dir=${join(folder, data)}`,
        `--listen-peer-urls=${peerUrl(member)}`,
        `--initial-advertise-peer-urls=${peerUrl(member)}`,
        `--listen-client-urls=${clientUrl(member)}`,
        `--advertise-client-urls=${clientUrl(member)}`,
        `--initial-cluster=1=${peerUrl(1)},2=${peerUrl(2)}`,
        // The leader must outlast its follower by the time of one write.
        '--election-timeout=3000',
        ...more,
      ],
      { stdio: 'ignore' },
    )
  const kill = async (etcd: ChildProcess) => etcd.kill('SIGKILL') && once(etcd, 'exit')
  const call = async (member: number, path: string, body: object = {}) => {
    const url = `${clientUrl(member)}/v3/${path}`
    const { code, stdout } = await lab.admin.exec(['curl', '-fsm2', '-d', JSON.stringify(body), url])
    return code === 0 ? (JSON.parse(stdout) as EtcdResponse) : null
  }
  const readKey = (member: number) => until('etcd to answer', () => call(member, 'kv/range', { key: KEY }))

  beforeAll(async () => {
    binary = etcdBinaryOf(await ensureRootImage())
    lab = await openLab({ name: 'etcd-log' })
  })
  afterAll(async () => {
    await lab.close()
    rmSync(folder, { recursive: true })
  })

  it('loses that entry in a new cluster, unless the commit frame is added', async () => {
    const members = [start(1, '1'), start(2, '2')]
    await readKey(1)
    const status = await call(1, 'maintenance/status')
    const leader = status?.leader === status?.header.member_id ? 1 : 2
    await kill(members[2 - leader])
    expect(await call(leader, 'kv/put', { key: KEY, value: KEY })).toBeNull()
    await kill(members[leader - 1])
    cpSync(join(folder, `${leader}`), join(folder, 'marked'), { recursive: true })

    const bare = start(leader, `${leader}`, '--force-new-cluster')
    expect((await readKey(leader)).kvs).toBeUndefined()
    await kill(bare)

    const path = join(folder, 'marked/member/wal/0000000000000000-0000000000000000.wal')
    const segment = parseWalSegment(readFileSync(path))
    truncateSync(path, segment.bytes)
    appendFileSync(path, encodeCommitFrame(segment, segment.position ?? { term: 0, index: 0 }))
    start(leader, 'marked', '--force-new-cluster')
    expect((await readKey(leader)).kvs).toMatchObject([{ value: KEY }])
  })
})
