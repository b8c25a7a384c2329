import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createFakeIo } from '@drover/test/kit/cli/fake-io.ts'
import { expect, it, onTestFinished, vi } from 'vitest'
import type { Client } from '../client/client.ts'
import { type ClusterInputs, planCluster } from './plan-cluster.ts'

const APPROVED = { text: 'cluster: home\n', files: {}, isOriginal: true, revision: '0123456789abcdef' }

it.each([
  ['names the revision of the approved spec that it starts from', null, APPROVED.revision],
  ["names no revision for the user's file", 'cluster: home # mine\n', undefined],
])('`drover up` %s, and writes no file if the plan is refused', async (_, written, base) => {
  const folder = mkdtempSync(join(tmpdir(), 'drover-up-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const call = vi.fn<Client['call']>().mockRejectedValue(new Error('refused'))
  const io = { ...createFakeIo(), client: () => ({ call }) as unknown as Client }
  const target = { name: 'home', file: join(folder, 'home.yaml'), written, approved: APPROVED, stated: null }
  const inputs = { target, hosts: [], files: [], options: {} } as unknown as ClusterInputs
  await expect(planCluster(io, inputs)).rejects.toThrow('refused')
  expect(call).toHaveBeenCalledExactlyOnceWith(
    'cluster.forecast',
    expect.objectContaining({ query: { base } }),
  )
  expect(readdirSync(folder)).toEqual([])
})
