import type { ComponentChildren } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { hasRight, type Right, type RouteAnswer, type RouteAsk } from '@drover/protocol/routes'
import { asSentence } from '@drover/protocol/say'
import { type Called, CALLS, type Refusal } from '../live/api.ts'
import { usePage } from '../live/page.ts'
import { capital } from '../words.ts'
import { Text } from './text.tsx'

type Props<K extends Called> = {
  readonly route: K
  readonly ask: RouteAsk<K>
  readonly children: ComponentChildren
  /** If omitted, the response must be a plan, and the button navigates to it. */
  readonly onDone?: (answer: RouteAnswer<K>) => void
  /** Return true if the screen displays the error itself. */
  readonly onRefused?: (refusal: Refusal) => boolean
  /** The reason that the button is disabled, or false if it is enabled. */
  readonly whyNot?: string | false
  readonly first?: boolean
}

export const useRight = (right: Right): boolean => hasRight(usePage().session.role, right)

const UNANSWERED =
  "No answer came, so it may or may not have been done. Press again to find out: it won't be done twice."

const wordsOf = ({ status, message, problem: { remedy = '' } }: Refusal): string =>
  status === 0 ? UNANSWERED : `${asSentence(capital(message))} ${remedy}`

/**
 * A button that makes one idempotent API call and shows any error. It is hidden from users who lack the
 * route's permission.
 */
export const Act = <K extends Called>({
  route,
  ask,
  children,
  onDone,
  onRefused,
  whyNot = false,
  first,
}: Props<K>) => {
  const { api, go, isStale } = usePage()
  const [[isBusy, said], setState] = useState<readonly [boolean, string]>([false, ''])
  const [unanswered, note] = [useRef({ ask: '', once: '' }), useRef<HTMLSpanElement>(null)]
  useEffect(() => (said === '' ? undefined : note.current?.focus()), [said])
  const hindrance = isStale ? "The coordinator isn't responding." : whyNot
  const openPlan = (answer: unknown): void => {
    const { cluster, id } = answer as RouteAnswer<'forecast.read'>
    go(`/c/${cluster}/plan/${id}`)
  }
  const press = async (): Promise<void> => {
    if (isBusy) return
    if (hindrance !== false) return setState([false, hindrance])
    if (unanswered.current.ask !== JSON.stringify(ask))
      unanswered.current = { ask: JSON.stringify(ask), once: crypto.randomUUID() }
    setState([true, ''])
    try {
      const answer = await api.call(route, ask, unanswered.current.once)
      unanswered.current.ask = ''
      setState([false, ''])
      ;(onDone ?? openPlan)(answer)
    } catch (error) {
      const refusal = error as Refusal
      if (refusal.status !== 0) unanswered.current.ask = ''
      setState([false, onRefused?.(refusal) === true ? '' : wordsOf(refusal)])
    }
  }
  return (
    useRight(CALLS[route].right) && (
      <>
        <button
          type="button"
          class={first === true && hindrance === false ? 'first' : undefined}
          aria-disabled={isBusy || hindrance !== false}
          onClick={() => void press()}
        >
          {children}
          {isBusy && '…'}
        </button>
        {said !== '' && (
          <span class="lost said" role="alert" tabIndex={-1} ref={note}>
            <Text>{said}</Text>
          </span>
        )}
      </>
    )
  )
}
