import { rmSync } from 'node:fs'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { formatReleaseKey, signKeyRotation } from '../../packages/protocol/src/node/release-key.ts'
import { flushHostReportsTask } from '../../packages/coordinator/src/fleet/host-reports.ts'
import { runTask } from '../../packages/coordinator/src/fleet/task-runner.ts'
import { BACKUP_TASKS } from '../../packages/coordinator/src/backups/tasks/snapshot-tasks.ts'
import { callApi } from '../kit/coordinator/call-api.ts'
import { A_CHANGE, edgeSpecOf, ManyClusters, rolloutIdIn } from '../kit/coordinator/many-clusters.ts'
import {
  copyDatabaseManually,
  restartCoordinatorWith,
  restoreDatabaseBackup,
} from '../kit/coordinator/restore-backup.ts'
import { FAKE_SNAPSHOT_CONTENT } from '../kit/coordinator/scripted-host.ts'
import { uploadTestBackup } from '../kit/coordinator/stored-backups.ts'
import { testReleaseKey } from '../kit/release/agent-release.ts'

describe('what a restored database brings back', () => {
  let fleet: ManyClusters
  beforeEach(async () => void (fleet = await ManyClusters.create(2)))
  afterEach(() => fleet.coordinator.remove())

  const call = (line: Parameters<typeof callApi>[1], body?: unknown) =>
    callApi(fleet.coordinator, line, { token: fleet.admin, body })
  const backUp = async (): Promise<string> => {
    await flushHostReportsTask(fleet.coordinator.context, new AbortController().signal)
    return copyDatabaseManually(fleet)
  }
  /** Returns the output of the restore and of `drover recovery`. */
  const restore = async (backup: string): Promise<readonly [string, string]> => {
    const printed = await restoreDatabaseBackup(fleet, backup)
    for (const { name } of fleet.sites) await fleet.connect(name)
    return [printed, (await fleet.cli(['recovery'])).out]
  }
  const uploadBackup = async (): Promise<void> => {
    const { host } = fleet.site('edge-1')
    host.facts = {
      ...host.facts,
      snapshots: { 'manual-aaaaaaaaaaaaaaaa': { cluster: 'edge-1', incarnation: 1 } },
    }
    await fleet.step()
    const [reported] = fleet.coordinator.context.state.hosts.get(host.id)?.facts?.value.facts.snapshots ?? []
    const { opens: _opens, ...snapshot } = reported ?? expect.unreachable()
    await uploadTestBackup(fleet.coordinator, snapshot, FAKE_SNAPSHOT_CONTENT)
  }
  const storedBackup = () => [...fleet.coordinator.context.state.backups.values()][0]

  it('both commands name an open rollout, which is paused', async () => {
    fleet.writeSpecs(A_CHANGE)
    const id = rolloutIdIn(await fleet.apply())
    expect(await restore(await backUp())).toEqual([
      expect.stringContaining(id),
      expect.stringContaining(`drover rollout resume ${id}`),
    ])
    expect((await fleet.read(id)).state).toBe('paused')
  })

  it("a newer recovery key is reported, and a backup that it opens isn't re-encrypted", async () => {
    await call('POST /api/v1/recovery-keys', {})
    const backup = await backUp()
    const [old] = (await call('GET /api/v1/recovery-keys')).json as unknown as { recipient: string }[]
    const current = String((await call('POST /api/v1/recovery-keys', {})).json['recipient'])
    await call(`DELETE /api/v1/recovery-keys/${String(old?.recipient)}`)
    await uploadBackup()
    const [, report] = await restore(backup)
    expect(report).toContain(`drover backup key add ${current}`)
    await call('POST /api/v1/recovery-keys', {})
    for (const task of BACKUP_TASKS) await runTask(fleet.coordinator.context, task)
    expect(storedBackup()?.archive?.manifest.recipients).toEqual([current])
  })

  it('a rotated release key and a removed channel stay away, and a remaining channel is listed', async () => {
    const [old, next] = [1, 2].map((number) => formatReleaseKey(testReleaseKey(number)))
    await call('PUT /api/v1/agent-updates/key', { key: old, rotations: [] })
    for (const name of ['gone', 'kept'])
      await fleet.cli(['notify', 'add', name, '--to', 'http://127.0.0.1:1/hook'])
    const backup = await backUp()
    await call('PUT /api/v1/agent-updates/key', {
      key: next,
      rotations: [signKeyRotation(testReleaseKey(1), next ?? '')],
    })
    await call('DELETE /api/v1/receivers/gone')
    const [, report] = await restore(backup)
    expect(report).toMatch(/release key: rotated since the backup[^]*notification channels: kept\n/)
    expect((await call('PUT /api/v1/agent-updates/key', { key: old, rotations: [] })).status).toBe(409)
  })

  it("a plan that takes a host back to a secret's older value names it, and needs an admin", async () => {
    const spec = fleet.write(
      'edge-1.yaml',
      edgeSpecOf('edge-1', 'files: [{ path: /etc/rancher/k3s/a, content: "${secret:key}" }]\n'),
    )
    const setAndApply = async (value: string): Promise<void> => {
      await call('PUT /api/v1/clusters/edge-1/secrets/key', { value })
      await fleet.cli(['apply', '-f', spec, '--yes', '--wait'])
    }
    await setAndApply('leaked')
    const backup = await backUp()
    await setAndApply('replaced')
    expect((await restore(backup))[1]).toMatch(/secret key +revision 1 +revision 2/)
    const { code, out } = await fleet.cli(
      ['apply', '-f', spec, '--yes'],
      await fleet.coordinator.token('operator'),
    )
    expect([code, out.replaceAll(/\s+/g, ' ')]).toEqual([
      3,
      expect.stringContaining('the secret key (back to an older value)'),
    ])
  })

  it('a backup without its archive is damaged from the start', async () => {
    await uploadBackup()
    await restartCoordinatorWith(fleet, () => rmSync(storedBackup()?.archive?.path ?? ''))
    expect(storedBackup()?.damage).toBe('the backup file is missing')
  })
})
