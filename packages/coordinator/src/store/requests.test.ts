import { RequestIdSchema } from '@drover/protocol'
import { useTestDatabase } from '@drover/test/kit/coordinator/use-store.ts'
import { describe, expect, it } from 'vitest'
import { clearOldRequestAnswers, readOpenRequests, readRequest, writeRequest } from './requests.ts'

const fixture = useTestDatabase()

describe('requests', () => {
  it('lists a request as open until it ends, and clears its answer once it is old', async () => {
    const { db } = fixture.opened
    const row = {
      id: RequestIdSchema.parse(`req-${'a'.repeat(16)}`),
      kind: 'kubeconfig',
      cluster: 'home',
      params: { sealTo: `${'A'.repeat(42)}E` },
      askedBy: 'me',
      askedAt: 5,
      state: 'open',
      message: null,
      answer: null,
    } as const
    await writeRequest(db, row)
    expect(await readOpenRequests(db)).toEqual([row])
    await writeRequest(db, { ...row, state: 'done', answer: 'sealed' })
    expect(await readOpenRequests(db)).toEqual([])
    await clearOldRequestAnswers(db, 5)
    expect((await readRequest(db, row.id))?.answer).toBe('sealed')
    await clearOldRequestAnswers(db, 6)
    expect(await readRequest(db, row.id)).toEqual({ ...row, state: 'done' })
  })
})
