import { formatDateTime, formatRequestError } from '../format.ts'
import { type Read, usePage } from '../live/page-context.ts'
import { StatusIcon } from './status-icon.tsx'
import { FormattedText } from './text.tsx'

/** Says why a query failed, and how old its last response is. Renders nothing unless it has failed. */
export const ReadError = ({ of: { refusal, at, again } }: { readonly of: Read }) => {
  const { now, isStale } = usePage()
  return (
    refusal !== null &&
    !isStale && (
      <p class="read-error">
        <span role="alert">
          <StatusIcon is="silent" />
          {at === null ? "Couldn't be read. " : `Not updated since ${formatDateTime(at, now, true)}. `}
          <FormattedText>{formatRequestError(refusal)}</FormattedText>
        </span>{' '}
        <button class="link" onClick={again}>
          Load again
        </button>
      </p>
    )
  )
}
