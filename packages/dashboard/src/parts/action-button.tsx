import type { ComponentChildren } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { hasPermission, type Permission, type RouteInput, type RouteResponse } from '@drover/protocol/routes'
import { ensureFullStop } from '@drover/protocol/summary'
import { API_ROUTES, type CallableRoute, type RequestError } from '../live/api.ts'
import { usePage } from '../live/page-context.ts'
import { type FieldLabels, formatRequestError } from '../format.ts'
import { FormattedText } from './text.tsx'

type Props<K extends CallableRoute> = {
  readonly route: K
  readonly request: RouteInput<K>
  readonly children: ComponentChildren
  /**
   * Called with the API response. If omitted, the response must be a plan, and the button navigates to that
   * plan.
   */
  readonly onDone?: (response: RouteResponse<K>) => void
  /**
   * Called when the request fails. Return true if the screen displays the error itself, so that the button
   * doesn't.
   */
  readonly onRefused?: (refusal: RequestError) => boolean
  /** The reason that the button is disabled, or false if it is enabled. */
  readonly disabledReason?: string | false
  readonly first?: boolean
  readonly labels?: FieldLabels
}

export const useHasPermission = (right: Permission): boolean => hasPermission(usePage().session.role, right)

const NO_RESPONSE_TEXT =
  "No answer came, so it may or may not have been done. Press again to find out: it won't be done twice."

const errorText = (error: RequestError, labels?: FieldLabels): string => {
  const { faults = [] } = error.problem
  if (error.status === 0) return NO_RESPONSE_TEXT
  return faults.length > 0
    ? faults.map(({ path, reason }) => ensureFullStop(`${path && `\`${path}\`: `}${reason}`)).join(' ')
    : formatRequestError(error, labels)
}

/**
 * A button that makes one idempotent API call and shows any error. It is hidden from users who lack the
 * route's permission.
 */
export const ActionButton = <K extends CallableRoute>({
  route,
  request,
  children,
  onDone,
  onRefused,
  disabledReason = false,
  first,
  labels,
}: Props<K>) => {
  const { api, go, isStale } = usePage()
  const [[isBusy, message], setState] = useState<readonly [boolean, string]>([false, ''])
  const unanswered = useRef({ request: '', idempotencyKey: '' })
  const note = useRef<HTMLSpanElement>(null)
  useEffect(() => (message === '' ? undefined : note.current?.focus()), [message])
  const blockedReason = isStale ? "The coordinator isn't responding." : disabledReason
  const openPlan = (response: unknown): void => {
    const { cluster, id } = response as RouteResponse<'forecast.read'>
    go(`/c/${cluster}/plan/${id}`)
  }
  const press = async (): Promise<void> => {
    if (isBusy) return
    if (blockedReason !== false) return setState([false, blockedReason])
    if (unanswered.current.request !== JSON.stringify(request))
      unanswered.current = { request: JSON.stringify(request), idempotencyKey: crypto.randomUUID() }
    setState([true, ''])
    try {
      const response = await api.call(route, request, unanswered.current.idempotencyKey)
      unanswered.current.request = ''
      setState([false, ''])
      ;(onDone ?? openPlan)(response)
    } catch (error) {
      const refusal = error as RequestError
      if (refusal.status !== 0) unanswered.current.request = ''
      setState([false, onRefused?.(refusal) === true ? '' : errorText(refusal, labels)])
    }
  }
  return (
    useHasPermission(API_ROUTES[route].right) && (
      <>
        <button
          type="button"
          class={first === true && blockedReason === false ? 'first' : undefined}
          aria-disabled={isBusy || blockedReason !== false}
          onClick={() => void press()}
        >
          {children}
          {isBusy && '…'}
        </button>
        {message !== '' && (
          <span class="lost error-text" role="alert" tabIndex={-1} ref={note}>
            <FormattedText>{message}</FormattedText>
          </span>
        )}
      </>
    )
  )
}

/** A button that reveals its children, which aren't rendered until then. */
export const RevealButton = ({
  label,
  children,
}: {
  readonly label: string
  readonly children: ComponentChildren
}) => {
  const [isOpen, setOpen] = useState(false)
  return (
    <>
      <button aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
        {isOpen ? 'Never mind' : label}
      </button>
      {isOpen && children}
    </>
  )
}

type ConfirmProps<K extends CallableRoute> = Props<K> & { readonly label: string }

/** An action that has no plan to review. The first press, on `label`, reveals the action's own button. */
export const ConfirmButton = <K extends CallableRoute>({ label, ...action }: ConfirmProps<K>) => (
  <RevealButton label={label}>
    <ActionButton {...action} />
  </RevealButton>
)
