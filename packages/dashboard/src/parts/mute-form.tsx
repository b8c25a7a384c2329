import { useState } from 'preact/hooks'
import { type Condition, HOUR_MS } from '@drover/protocol'
import { usePage } from '../live/page-context.ts'
import { ActionButton, useHasPermission } from './action-button.tsx'
import { Select, useField } from './field.tsx'

type Props = {
  readonly cluster: string
  /** Without a host, a host condition is muted on all hosts. */
  readonly host: string | undefined
  /** The conditions to choose from. The first one is selected. */
  readonly types: readonly Condition['type'][]
  readonly onDone: () => void
}

const DURATIONS_BY_HOURS = { 1: '1 hour', 24: '1 day', 168: '7 days', '': 'until unmuted' } as const

/** Mutes or unmutes a condition's alert. */
export const MuteForm = ({ cluster, host, types, onDone }: Props) => {
  const { now } = usePage()
  const type = useField(types[0])
  const reason = useField()
  const hours = useField('24')
  const [result, setResult] = useState('')
  const params = { name: cluster, type: type.value as Condition['type'] }
  const where = host === undefined ? {} : { host }
  const until = hours.value === '' ? null : Math.round(now) + Number(hours.value) * HOUR_MS
  const finish = (verb: string) => (): void => {
    setResult(`${verb} ${type.value} on ${host ?? cluster}.`)
    onDone()
  }
  return (
    useHasPermission('operate') && (
      <p class="does">
        <Select label="Condition" field={type} options={Object.fromEntries(types.map((one) => [one, one]))} />
        <Select label="Duration" field={hours} options={DURATIONS_BY_HOURS} />
        <input aria-label="Reason" placeholder="Reason" maxLength={200} {...reason} />
        <ActionButton
          route="condition.mute"
          request={{ params, body: { ...where, reason: reason.value, until } }}
          onDone={finish('Muted')}
          disabledReason={reason.value.trim() === '' && 'Give a reason first.'}
        >
          Mute alert
        </ActionButton>
        <ActionButton route="condition.unmute" request={{ params, query: where }} onDone={finish('Unmuted')}>
          Unmute
        </ActionButton>
        <span role="status">{result}</span>
      </p>
    )
  )
}
