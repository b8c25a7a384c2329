import type { ErrorCode, Json } from '@drover/protocol'
import type { JournalRecord, RecordType, Undone } from './journal-record.ts'

/** The reason that a step failed. */
export type Failure = { readonly code: ErrorCode; readonly message: string; readonly evidence: string }

/** The state of an order's step, derived from its journal. */
export type StepState =
  | { readonly at: 'empty' }
  | { readonly at: 'received' }
  | {
      readonly at: 'checked'
      readonly outcome: 'satisfied' | 'needed' | 'partial'
      readonly before: Began | null
    }
  | {
      readonly at: 'checked'
      readonly outcome: 'blocked'
      readonly failure: Failure
      readonly before: Began | null
    }
  | { readonly at: 'applying'; readonly began: Began }
  | { readonly at: 'applied'; readonly began: Began; readonly receipt: Json }
  | { readonly at: 'verified'; readonly result: Json }
  | { readonly at: 'undoing'; readonly began: Began | null; readonly failure: Failure }
  | { readonly at: 'undone'; readonly failure: Failure; readonly undone: Undone }
  | { readonly at: 'ended'; readonly end: End; readonly acknowledged: boolean }

/**
 * The notes taken before a step's first change (never retaken), and the number of times that apply was
 * started.
 */
export type Began = { readonly notes: Json; readonly times: number }
/** The journal record that ends an order. */
export type End = Extract<JournalRecord, { type: 'DONE' | 'FAILED' | 'REFUSED' }>

/**
 * The next phase of a step to execute. After a restart `check` runs first, because only the host itself shows
 * whether an interrupted change took effect.
 */
export type Verb =
  | { readonly verb: 'check' }
  | { readonly verb: 'begin'; readonly notes: Json | null }
  | { readonly verb: 'apply'; readonly notes: Json }
  | { readonly verb: 'verify'; readonly receipt: Json }
  | { readonly verb: 'undo'; readonly notes: Json | null; readonly failure: Failure }
  | { readonly verb: 'finish'; readonly result: Json }
  | { readonly verb: 'give-up'; readonly failure: Failure; readonly undone: Undone }
  | { readonly verb: 'stop'; readonly end: End }

/**
 * If apply is started this many times within one order attempt, the step is rolled back instead of retried.
 */
export const MOST_BEGINNINGS = 5

const beganOf = (state: StepState): Began | null => {
  if (state.at === 'checked') return state.before
  return state.at === 'applying' || state.at === 'applied' || state.at === 'undoing' ? state.began : null
}

const checked = (record: Extract<JournalRecord, { type: 'CHECKED' }>, before: Began | null): StepState =>
  record.outcome === 'blocked'
    ? {
        at: 'checked',
        outcome: 'blocked',
        failure: { code: record.code ?? 'step.tool', message: record.said, evidence: record.evidence ?? '' },
        before,
      }
    : { at: 'checked', outcome: record.outcome, before }

type Of<T extends RecordType> = Extract<JournalRecord, { type: T }>
type Advances = { readonly [T in RecordType]: (state: StepState, record: Of<T>) => StepState }

const ended = (_state: StepState, end: End): StepState => ({ at: 'ended', end, acknowledged: false })

/** Appends the rollback error, if there is one, to the failure message. */
const withUndo = (failure: Failure, why: string): Failure =>
  why === '' ? failure : { ...failure, message: `${failure.message}; the rollback failed: ${why}` }

const ADVANCES: Advances = {
  RECEIVED: () => ({ at: 'received' }),
  FIRED: () => ({ at: 'received' }),
  CHECKED: (state, record) => checked(record, beganOf(state)),
  APPLYING: (state, { notes }) => {
    const before = beganOf(state)
    return {
      at: 'applying',
      began: before === null ? { notes, times: 1 } : { notes: before.notes, times: before.times + 1 },
    }
  },
  APPLIED: (state, { receipt }) => ({
    at: 'applied',
    began: beganOf(state) ?? { notes: null, times: 1 },
    receipt,
  }),
  VERIFIED: (_state, { result }) => ({ at: 'verified', result }),
  UNDOING: (state, { code, message, evidence }) => ({
    at: 'undoing',
    began: beganOf(state),
    failure: { code, message, evidence },
  }),
  UNDONE: (state, { undone, why }) =>
    state.at === 'undoing' ? { at: 'undone', failure: withUndo(state.failure, why), undone } : state,
  ACKED: (state) => (state.at === 'ended' ? { ...state, acknowledged: true } : state),
  DONE: ended,
  FAILED: ended,
  REFUSED: ended,
}

/** Applies one journal record to the step state. A record that is invalid in the current state is ignored. */
export const advance = (state: StepState, record: JournalRecord): StepState => {
  const next = ADVANCES[record.type] as (state: StepState, record: JournalRecord) => StepState
  return next(state, record)
}

/** Replays a journal's records to get the step state. */
export const stateOf = (records: readonly JournalRecord[]): StepState =>
  records.reduce<StepState>(advance, { at: 'empty' })

const tooOften = (began: Began): Failure => ({
  code: 'step.indeterminate',
  message: `started ${String(began.times)} times and interrupted every time`,
  evidence: '',
})

const blocked = (state: Extract<StepState, { at: 'checked'; outcome: 'blocked' }>): Verb => {
  const { failure } = state
  return state.before === null
    ? { verb: 'give-up', failure, undone: 'nothing-to-undo' }
    : { verb: 'undo', notes: state.before.notes, failure }
}

const afterCheck = (state: Extract<StepState, { at: 'checked' }>): Verb => {
  if (state.outcome === 'satisfied') return { verb: 'verify', receipt: null }
  const { before } = state
  if (state.outcome === 'blocked') return blocked(state)
  if (before === null) return { verb: 'begin', notes: null }
  return before.times < MOST_BEGINNINGS
    ? { verb: 'begin', notes: before.notes }
    : { verb: 'undo', notes: before.notes, failure: tooOften(before) }
}

type Middle = Extract<StepState, { at: 'checked' | 'applying' | 'applied' }>
const isMiddle = (state: StepState): state is Middle => ['checked', 'applying', 'applied'].includes(state.at)

/** Returns the next phase when this process wrote the last journal record itself. */
const following = (state: Middle): Verb => {
  if (state.at === 'checked') return afterCheck(state)
  return state.at === 'applying'
    ? { verb: 'apply', notes: state.began.notes }
    : { verb: 'verify', receipt: state.receipt }
}

/**
 * Returns the next phase of a step. `resumed` means that the state was just loaded from disk and may no
 * longer match the host, so a step that is neither finishing nor rolling back is checked again.
 */
export const nextVerb = (state: StepState, resumed: boolean): Verb => {
  if (isMiddle(state)) return resumed ? { verb: 'check' } : following(state)
  switch (state.at) {
    case 'empty':
    case 'received':
      return { verb: 'check' }
    case 'verified':
      return { verb: 'finish', result: state.result }
    case 'undoing':
      return { verb: 'undo', notes: state.began === null ? null : state.began.notes, failure: state.failure }
    case 'undone':
      return { verb: 'give-up', failure: state.failure, undone: state.undone }
    case 'ended':
      return { verb: 'stop', end: state.end }
  }
}
