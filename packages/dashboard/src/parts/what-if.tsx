import { useQuery } from '../live/page-context.ts'
import { FormattedText } from './text.tsx'

/** Shows what a host's loss would do to the coordinator, the workloads and their data. */
export const WhatIfLines = ({ cluster, host }: { readonly cluster: string; readonly host: string }) => {
  const { value, refusal } = useQuery('what-if.read', { params: { name: cluster }, query: { host } })
  const lines = value?.hosts[0]?.lines ?? [refusal?.message ?? 'Loading…']
  return (
    <>
      {lines.map((line) => (
        <p>
          <FormattedText>{line}</FormattedText>
        </p>
      ))}
    </>
  )
}
