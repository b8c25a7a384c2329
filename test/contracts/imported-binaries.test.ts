import { createHash } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import type { Finding } from '@drover/protocol'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { dataDirAt } from '../../packages/coordinator/src/system/data-dir.ts'
import { callApi } from '../kit/coordinator/call-api.ts'
import { edgeSpecOf, ManyClusters, rolloutIdIn } from '../kit/coordinator/many-clusters.ts'
import { restartCoordinatorWith } from '../kit/coordinator/restore-backup.ts'

const BINARY = Buffer.from('#!/bin/sh\n')
const SHA256 = createHash('sha256').update(BINARY).digest('hex')
const A_FILE = 'files: [{ path: /etc/rancher/k3s/a, content: a }]\n'

const specOf = (name: string, more = ''): string =>
  edgeSpecOf(name, more).replace(/^k3s:.*/m, 'k3s: { version: v1.36.3+k3s1, origin: cache }')

describe('who may approve an imported k3s binary that no checksums list', () => {
  let fleet: ManyClusters
  beforeEach(async () => void (fleet = await ManyClusters.enrol(2)))
  afterEach(() => fleet.coordinator.remove())

  const call = (line: Parameters<typeof callApi>[1], token: string, body?: unknown) =>
    callApi(fleet.coordinator, line, { token, body })
  const importAs = (token: string, kind = 'k3s') => {
    Object.assign(fleet.coordinator.context.releases, {
      read: async () => ({ url: '', text: null, failure: 'no route' }),
    })
    return callApi(
      fleet.coordinator,
      `PUT /api/v1/artifacts/${SHA256}?name=k3s&kind=${kind}&version=v1.36.3%2Bk3s1&arch=amd64`,
      { token, raw: BINARY, headers: { 'content-type': 'application/octet-stream' } },
    )
  }
  /** Returns the right that the web page is told, and the status of the approval. */
  const planAndApprove = async (token: string, more = ''): Promise<readonly unknown[]> => {
    const spec = specOf('edge-1', more)
    const { json } = await call('POST /api/v1/clusters/edge-1/forecast', token, { spec })
    const path = `/api/v1/forecasts/${String(json['id'])}`
    const outline = await call(`GET ${path}/outline`, token)
    const approval = await call(`POST ${path}/approve`, token, { hash: json['hash'] })
    return [outline.json['right'], approval.status]
  }
  const REFUSED = ['admin', 403]
  const APPROVED = ['operate', 201]

  /** Returns an operator's token that is older than the backup which 0.10.0 made before its migration. */
  const olderOperator = async (): Promise<string> => {
    const token = await fleet.coordinator.token('operator', { owner: 'pipeline' })
    const migratedAt = fleet.coordinator.clock.now() + 1
    await restartCoordinatorWith(fleet, (root) =>
      writeFileSync(`${dataDirAt(root).database}.before-10-${String(migratedAt)}`, ''),
    )
    for (const { name } of fleet.sites) await fleet.connect(name)
    return token
  }

  it("an admin's import of it as k3s approves it until it is removed, even if an operator imports it again", async () => {
    const operator = await fleet.coordinator.token('operator')
    await importAs(fleet.admin, 'images')
    await importAs(operator)
    expect(await planAndApprove(operator)).toEqual(REFUSED)
    await importAs(fleet.admin)
    await call(`DELETE /api/v1/artifacts/${SHA256}`, fleet.admin)
    await importAs(operator)
    expect(await planAndApprove(operator)).toEqual(REFUSED)
    await importAs(fleet.admin)
    await importAs(operator)
    expect(await planAndApprove(operator)).toEqual(APPROVED)
  })

  it('an older token keeps that right alone, also when rotated, and status lists it', async () => {
    const older = await olderOperator()
    const created = await call('POST /api/v1/access', older, { role: 'operator' })
    const rotated = await call('POST /api/v1/access/own/rotation', older, {})
    const token = String(rotated.json['token'])
    const findings = JSON.parse((await call('GET /api/v1/findings', token)).text) as Finding[]
    const listed = findings.filter(({ said }) => said.code === 'finding.token-approves-binaries')
    const isListed = ({ json }: typeof created): boolean =>
      listed.some(({ said }) => said.args['token'] === (json['access'] as { id: string }).id)
    expect([rotated, created].map(isListed)).toEqual([true, false])
    await importAs(token)
    expect(await planAndApprove(String(created.json['token']))).toEqual(REFUSED)
    expect(await planAndApprove(token, A_FILE)).toEqual(REFUSED)
    expect(await planAndApprove(token)).toEqual(APPROVED)
    const run = fleet.coordinator.context.state.runs.get('edge-1')?.id ?? ''
    await fleet.cli(['cancel', run], token)
    expect((await fleet.cli(['retry', run], token)).code).toBe(0)
  })

  it('an older token approves and resumes a rollout, unless any of its clusters needs an admin for more', async () => {
    const older = await olderOperator()
    const apply = () => fleet.cli(['apply', '-f', fleet.folder, '--yes'], older)
    await importAs(older)
    fleet.write('edge-1.yaml', specOf('edge-1'))
    fleet.write('edge-2.yaml', specOf('edge-2', A_FILE))
    expect((await apply()).err).toContain('only the role admin can approve a change of files')
    fleet.write('edge-2.yaml', specOf('edge-2'))
    const id = rolloutIdIn(await apply())
    await fleet.cli(['rollout', 'pause', id], older)
    expect((await fleet.cli(['rollout', 'resume', id], older)).code).toBe(0)
  })
})
