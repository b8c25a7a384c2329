import { describe, expect, it } from 'vitest'
import { scheduledJobOf } from './scheduled-job.ts'
import type { OrderRow } from '../orders.ts'

const JOB = { id: 'h-a/sched-snapshot-20261121t1100z/1', cluster: 'home', attempt: 2, createdAt: 5 }
const END = { at: 7, elapsedMs: 1 }
const jobWithState = (state: OrderRow['state']): unknown => scheduledJobOf({ ...JOB, endedAt: 9, state })

describe('scheduledJobOf', () => {
  it("a successful scheduled job's end time is its snapshot's time, or else when it was stored", () => {
    const done = { ...END, kind: 'done', recovered: false } as const
    const snapshot = { at: 8, name: 'snapshot-20261121t1100z', sizeBytes: 3 }
    expect(jobWithState({ ...done, result: snapshot })).toEqual({
      ...JOB,
      state: 'done',
      message: null,
      endedAt: 8,
    })
    expect(jobWithState({ ...done, result: {} })).toMatchObject({ endedAt: 9 })
  })

  it("keeps a failed job's error message, and returns null for an unfinished job", () => {
    const failed = { ...END, kind: 'failed', code: 'step.space', evidence: 'df', undone: 'undone' } as const
    expect(jobWithState({ ...failed, message: 'the disk is full' })).toEqual({
      ...JOB,
      state: 'failed',
      message: 'the disk is full',
      endedAt: 9,
    })
    expect(jobWithState({ kind: 'queued' })).toBeNull()
  })
})
