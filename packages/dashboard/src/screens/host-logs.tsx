import { useLayoutEffect, useRef } from 'preact/hooks'
import type { HostOverview } from '@drover/protocol'
import { usePage, useSectionQuery } from '../live/page-context.ts'
import { withQuery } from '../page-location.ts'
import { ReadError } from '../parts/read-error.tsx'
import { Section } from '../parts/section.tsx'

type Unit = 'k3s' | 'k3s-agent' | 'drover-agent'

/** A unit's log, scrolled to its newest line. */
const LogLines = ({ unit, lines }: { readonly unit: Unit; readonly lines: readonly string[] }) => {
  const box = useRef<HTMLPreElement>(null)
  useLayoutEffect(() => {
    box.current?.scrollTo(0, box.current.scrollHeight)
    box.current?.scrollIntoView({ block: 'nearest' })
  }, [lines])
  return lines.length === 0 ? (
    <p role="status">The log of {unit} is empty.</p>
  ) : (
    <pre ref={box} class="log-lines" tabIndex={0} role="region" aria-label={`Latest log lines from ${unit}`}>
      {lines.join('\n')}
    </pre>
  )
}

const LogTabs = ({ name, units }: { readonly name: string; readonly units: readonly Unit[] }) => {
  const { place, url } = usePage()
  const unit = units.find((one) => one === place.query.get('log'))
  const read = useSectionQuery('host.logs', unit ? { params: { name }, query: { unit, lines: '100' } } : null)
  return (
    <>
      <p class="tabs">
        {units.map((one) => (
          <a href={withQuery(url, 'log', one)} aria-current={one === unit || undefined} onClick={read.again}>
            {one}
          </a>
        ))}
      </p>
      <ReadError of={read} />
      {unit && read.value && <LogLines unit={unit} lines={read.value.lines} />}
      {unit && (read.value ?? read.refusal) === null && <p role="status">Loading…</p>}
    </>
  )
}

export const HostLogs = ({ host: { name, role, silentSince } }: { readonly host: HostOverview }) => {
  const k3s = role === null ? [] : ([role === 'server' ? 'k3s' : 'k3s-agent'] as const)
  const units = [...k3s, 'drover-agent'] as const
  return (
    <Section title="Service logs">
      {silentSince === null ? (
        <LogTabs name={name} units={units} />
      ) : (
        <p>
          {name} is offline, so Drover can't read its logs. On the host, run{' '}
          <code>sudo journalctl -e -u {units.join(' -u ')}</code>
        </p>
      )}
    </Section>
  )
}
