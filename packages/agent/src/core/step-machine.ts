import type { ErrorCode, Json, OrderReport } from '@drover/protocol'
import type { JournalRecord, JournalRecordType, UndoOutcome } from './journal-record.ts'

export type StepFailure = { readonly code: ErrorCode; readonly message: string; readonly evidence: string }

/**
 * The result of undoing a step. `code` replaces the failure's code, and `outcome` is appended to the
 * failure's message.
 */
export type UndoReport = { readonly undone: UndoOutcome; readonly code: ErrorCode; readonly outcome: string }

/** How far a step has got on this host, derived from its on-disk journal. */
export type StepState =
  | { readonly at: 'empty' }
  | { readonly at: 'received' }
  | {
      readonly at: 'checked'
      readonly outcome: 'satisfied' | 'needed' | 'partial'
      readonly before: ApplyAttempts | null
    }
  | {
      readonly at: 'checked'
      readonly outcome: 'blocked'
      readonly failure: StepFailure
      readonly before: ApplyAttempts | null
    }
  | { readonly at: 'applying'; readonly began: ApplyAttempts }
  | { readonly at: 'applied'; readonly began: ApplyAttempts; readonly receipt: Json }
  | { readonly at: 'verified'; readonly result: Json }
  | { readonly at: 'undoing'; readonly began: ApplyAttempts | null; readonly failure: StepFailure }
  | { readonly at: 'undone'; readonly failure: StepFailure; readonly undone: UndoOutcome }
  | { readonly at: 'ended'; readonly end: FinalRecord; readonly acknowledged: boolean }

/**
 * `notes` is what a step recorded about the host before its first change, and stays the same on retries.
 * `times` counts how often the step's apply phase was started.
 */
export type ApplyAttempts = { readonly notes: Json; readonly times: number }
/** The last journal record of a step, which says that it succeeded, failed or was refused. */
export type FinalRecord = Extract<JournalRecord, { type: 'DONE' | 'FAILED' | 'REFUSED' }>

/**
 * The next phase of a step to execute. After a restart `check` runs first, because only the host itself shows
 * whether an interrupted change took effect.
 */
export type StepPhase =
  | { readonly verb: 'check' }
  | { readonly verb: 'begin'; readonly notes: Json | null }
  | { readonly verb: 'apply'; readonly notes: Json }
  | { readonly verb: 'verify'; readonly receipt: Json }
  | { readonly verb: 'undo'; readonly notes: Json | null; readonly failure: StepFailure }
  | { readonly verb: 'finish'; readonly result: Json }
  | { readonly verb: 'give-up'; readonly failure: StepFailure; readonly undone: UndoOutcome }
  | { readonly verb: 'stop'; readonly end: FinalRecord }

/** A step whose apply phase was started and interrupted this many times is rolled back instead of retried. */
export const MAX_APPLY_ATTEMPTS = 5

const applyAttemptsOf = (state: StepState): ApplyAttempts | null => {
  if (state.at === 'checked') return state.before
  return state.at === 'applying' || state.at === 'applied' || state.at === 'undoing' ? state.began : null
}

const checkedState = (
  record: Extract<JournalRecord, { type: 'CHECKED' }>,
  before: ApplyAttempts | null,
): StepState =>
  record.outcome === 'blocked'
    ? {
        at: 'checked',
        outcome: 'blocked',
        failure: { code: record.code ?? 'step.tool', message: record.said, evidence: record.evidence ?? '' },
        before,
      }
    : { at: 'checked', outcome: record.outcome, before }

type RecordOfType<T extends JournalRecordType> = Extract<JournalRecord, { type: T }>
type Transitions = {
  readonly [T in JournalRecordType]: (state: StepState, record: RecordOfType<T>) => StepState
}

const endedState = (_state: StepState, end: FinalRecord): StepState => ({
  at: 'ended',
  end,
  acknowledged: false,
})

const MAX_MESSAGE_LENGTH = 2000

const afterUndo = (failure: StepFailure, { why, code, outcome }: RecordOfType<'UNDONE'>): StepFailure => {
  if (code === undefined || outcome === undefined)
    return why === '' ? failure : { ...failure, message: `${failure.message}; the rollback failed: ${why}` }
  const cause = failure.message.replace(/\.$/, '').slice(0, MAX_MESSAGE_LENGTH - outcome.length - 2)
  return { ...failure, code, message: `${cause}. ${outcome}` }
}

const TRANSITIONS: Transitions = {
  RECEIVED: () => ({ at: 'received' }),
  FIRED: () => ({ at: 'received' }),
  CHECKED: (state, record) => checkedState(record, applyAttemptsOf(state)),
  APPLYING: (state, { notes }) => {
    const before = applyAttemptsOf(state)
    return {
      at: 'applying',
      began: before === null ? { notes, times: 1 } : { notes: before.notes, times: before.times + 1 },
    }
  },
  APPLIED: (state, { receipt }) => ({
    at: 'applied',
    began: applyAttemptsOf(state) ?? { notes: null, times: 1 },
    receipt,
  }),
  VERIFIED: (_state, { result }) => ({ at: 'verified', result }),
  UNDOING: (state, { code, message, evidence }) => ({
    at: 'undoing',
    began: applyAttemptsOf(state),
    failure: { code, message, evidence },
  }),
  UNDONE: (state, record) =>
    state.at === 'undoing'
      ? { at: 'undone', failure: afterUndo(state.failure, record), undone: record.undone }
      : state,
  ACKED: (state) => (state.at === 'ended' ? { ...state, acknowledged: true } : state),
  DONE: endedState,
  FAILED: endedState,
  REFUSED: endedState,
}

/** Applies one journal record to the step state. A record that is invalid in the current state is ignored. */
export const advanceStepState = (state: StepState, record: JournalRecord): StepState => {
  const next = TRANSITIONS[record.type] as (state: StepState, record: JournalRecord) => StepState
  return next(state, record)
}

/** Replays a journal's records to get the step state. */
export const stepStateOf = (records: readonly JournalRecord[]): StepState =>
  records.reduce<StepState>(advanceStepState, { at: 'empty' })

const tooManyAttempts = (began: ApplyAttempts): StepFailure => ({
  code: 'step.indeterminate',
  message: `started ${String(began.times)} times and interrupted every time`,
  evidence: '',
})

const afterBlockedCheck = (state: Extract<StepState, { at: 'checked'; outcome: 'blocked' }>): StepPhase => {
  const { failure } = state
  return state.before === null
    ? { verb: 'give-up', failure, undone: 'nothing-to-undo' }
    : { verb: 'undo', notes: state.before.notes, failure }
}

const afterCheck = (state: Extract<StepState, { at: 'checked' }>): StepPhase => {
  if (state.outcome === 'satisfied') return { verb: 'verify', receipt: null }
  const { before } = state
  if (state.outcome === 'blocked') return afterBlockedCheck(state)
  if (before === null) return { verb: 'begin', notes: null }
  return before.times < MAX_APPLY_ATTEMPTS
    ? { verb: 'begin', notes: before.notes }
    : { verb: 'undo', notes: before.notes, failure: tooManyAttempts(before) }
}

type InProgressState = Extract<StepState, { at: 'checked' | 'applying' | 'applied' }>
const isInProgress = (state: StepState): state is InProgressState =>
  ['checked', 'applying', 'applied'].includes(state.at)

/** Returns the next phase of a step that is in progress and wasn't interrupted. */
const followingPhase = (state: InProgressState): StepPhase => {
  if (state.at === 'checked') return afterCheck(state)
  return state.at === 'applying'
    ? { verb: 'apply', notes: state.began.notes }
    : { verb: 'verify', receipt: state.receipt }
}

/**
 * Returns the next phase of a step. `resumed` means that the state was just loaded from disk. A step that was
 * in progress is then checked again, because the host may have changed.
 */
export const nextStepPhase = (state: StepState, resumed: boolean): StepPhase => {
  if (isInProgress(state)) return resumed ? { verb: 'check' } : followingPhase(state)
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

/**
 * Returns true if the report says that a step has ended (done, failed or refused). The agent resends such a
 * report until the coordinator has stored it.
 */
export const isFinalReport = ({ state }: OrderReport): boolean =>
  state === 'done' || state === 'failed' || state === 'refused'
