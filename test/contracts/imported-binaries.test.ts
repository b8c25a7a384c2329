import { createHash } from 'node:crypto'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { callApi } from '../kit/coordinator/call-api.ts'
import { edgeSpecOf, ManyClusters } from '../kit/coordinator/many-clusters.ts'

const BINARY = Buffer.from('#!/bin/sh\n')
const SHA256 = createHash('sha256').update(BINARY).digest('hex')

const specOf = (name: string): string =>
  edgeSpecOf(name).replace(/^k3s:.*/m, 'k3s: { version: v1.36.3+k3s1, origin: cache }')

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
  const planAndApprove = async (token: string): Promise<readonly unknown[]> => {
    const spec = specOf('edge-1')
    const { json } = await call('POST /api/v1/clusters/edge-1/forecast', token, { spec })
    const path = `/api/v1/forecasts/${String(json['id'])}`
    const outline = await call(`GET ${path}/outline`, token)
    const approval = await call(`POST ${path}/approve`, token, { hash: json['hash'] })
    return [outline.json['right'], approval.status]
  }
  const REFUSED = ['admin', 403]
  const APPROVED = ['operate', 201]

  /** Returns an operator's token from before 0.10.0, marked as releases up to 0.37.0 did it. */
  const olderOperator = async (): Promise<string> => {
    const { token, context, clock } = fleet.coordinator
    const older = await token('operator', { owner: 'pipeline' })
    const cutoff = { key: 'binary-right-cutoff', value: String(clock.now() + 1), json_version: 2 }
    await context.db.insertInto('setting').values(cutoff).execute()
    return older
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

  it("an operator's token from before 0.10.0 can't approve it", async () => {
    const older = await olderOperator()
    await importAs(older)
    expect(await planAndApprove(older)).toEqual(REFUSED)
  })

  it('nor can that token approve a rollout that uses it, and the error says what an admin can do', async () => {
    const older = await olderOperator()
    await importAs(older)
    for (const name of ['edge-1', 'edge-2']) fleet.write(`${name}.yaml`, specOf(name))
    const { err } = await fleet.cli(['apply', '-f', fleet.folder, '--yes'], older)
    expect(err).toContain('only the role admin can approve a change of the imported k3s binary: ask an admin')
  })
})
