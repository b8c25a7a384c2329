// An edited spec is kept in the tab's storage, so that it outlasts a visit to its plan, and a reload.
import { useEffect, useLayoutEffect, useState } from 'preact/hooks'
import type { PlanOutline, SpecText } from '@drover/protocol'
import { usePage, useSectionQuery } from './page-context.ts'

export type Draft = Pick<SpecText, 'text' | 'files' | 'revision'> & {
  /** The cluster's text at that revision, if it is known. */
  readonly baseText?: string
  readonly adopts?: boolean
}

export type DraftState = {
  readonly draft: Draft
  readonly isEdited: boolean
  /** Null goes back to the start. */
  readonly save: (draft: Draft | null) => void
}

export const baseOf = (spec: SpecText): Draft => ({ ...spec, baseText: spec.text })

const PREFIX = 'drover-draft '

const readDraft = (key: string): Draft | null =>
  JSON.parse(sessionStorage.getItem(key) ?? 'null') as Draft | null

/** Follows `start` until the user edits it. `topic` separates the drafts of one screen. */
export const useDraft = (start: Draft, topic = ''): DraftState => {
  const { url, session } = usePage()
  const key = `${PREFIX}${session.who} ${url} ${topic}`
  const [, setSaved] = useState<Draft | null>(null)
  const saved = readDraft(key)
  const save = (draft: Draft | null): void => {
    if (draft === null || (draft.text === start.text && draft.revision === start.revision))
      sessionStorage.removeItem(key)
    else sessionStorage.setItem(key, JSON.stringify(draft))
    setSaved(draft)
  }
  const isApproved = saved !== null && saved.text === start.baseText
  useLayoutEffect(() => (isApproved ? save(null) : undefined), [isApproved])
  return { draft: saved ?? start, isEdited: saved !== null, save }
}

/** Forgets a draft once a plan of its text is approved. */
export const useForgetApprovedDraft = (outline: PlanOutline | null): void => {
  const keys = Object.keys(sessionStorage).filter((key) => key.startsWith(PREFIX))
  const request = outline?.state === 'approved' && keys.length > 0 ? { params: { id: outline.id } } : null
  const text = useSectionQuery('forecast.spec', request).value?.text
  useEffect(() => {
    for (const key of keys) if (readDraft(key)?.text === text) sessionStorage.removeItem(key)
  }, [text])
}
