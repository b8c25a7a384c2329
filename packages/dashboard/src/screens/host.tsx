import type { Cluster, LiveHost } from '@drover/protocol'
import { asSentence, ifItDied, type Mark, render } from '@drover/protocol/say'
import { type Page, useAnswer, usePage } from '../live/page.ts'
import { Answer } from '../parts/answer.tsx'
import { useFindings } from '../parts/findings.tsx'
import { Part } from '../parts/part.tsx'
import { withQuery } from '../route-of.ts'
import { statusOf } from '../words.ts'
import { HostActions } from './host-actions.tsx'
import { HostFacts } from './host-facts.tsx'

const Logs = ({ host: { name, role, silentSince } }: { readonly host: LiveHost }) => {
  const { place, url } = usePage()
  const units = [
    ...(role === null ? [] : ([role === 'server' ? 'k3s' : 'k3s-agent'] as const)),
    'drover-agent',
  ] as const
  const unit = units.find((one) => one === place.query.get('log'))
  const { value, refusal, again } = useAnswer(
    'host.logs',
    unit ? { params: { name }, query: { unit, lines: '100' } } : null,
  )
  return (
    silentSince === null && (
      <Part title="Service logs">
        <p class="tabs">
          {units.map((one) => (
            <a href={withQuery(url, 'log', one)} aria-current={one === unit || undefined} onClick={again}>
              {one}
            </a>
          ))}
        </p>
        {unit && (
          <pre tabIndex={0} role="region" aria-label={`Latest log lines from ${unit}`}>
            {refusal?.message ?? value?.lines.join('\n') ?? `Asking ${name}…`}
          </pre>
        )}
      </Part>
    )
  )
}

const sentenceOf = ({ live, now }: Page, host: LiveHost, hasFindings: boolean): readonly [Mark, string] => {
  const { name, cluster } = host
  const [mark, status] = statusOf(host, live.clusters.find((one) => one.name === cluster)?.waits ?? [], now)
  if (mark !== null)
    return [
      mark,
      asSentence(mark === 'work' || status.startsWith('k3s') ? `${name}: ${status}` : `${name} is ${status}`),
    ]
  if (hasFindings) return ['ask', `${name} needs a look.`]
  return ['well', cluster === null ? `${name} is free.` : `All is well on ${name}.`]
}

const partIn = (cluster: Cluster | null, { name }: LiveHost): readonly string[] => {
  const member = cluster?.members.find(({ host }) => host === name)
  if (!cluster || !member) return []
  return [
    `It is ${member.role === 'server' ? 'a server' : 'an agent'} in ${cluster.name}.${member.online ? ` If it died, ${ifItDied(cluster, member)}.` : ''}`,
  ]
}

/** The host screen: the host's status, and what would happen if it failed. */
export const Host = ({ host }: { readonly host: LiveHost }) => {
  const page = usePage()
  const own = page.live.clusters.find(({ name }) => name === host.cluster)
  const details = useAnswer(
    'host.read',
    { params: { name: host.name } },
    `${JSON.stringify(host)}${String(Math.floor(page.now / 30_000))}`,
  ).value
  const cluster = useAnswer('cluster.read', own ? { params: { name: own.name } } : null, own).value
  const found = [
    ...host.findings.map((said) => asSentence(render(said))),
    ...useFindings(own?.findings.filter(({ on }) => on.includes(host.name)) ?? [])('fatal', 'asks'),
  ]
  const [mark, sentence] = sentenceOf(page, host, found.length > 0)
  const compare =
    host.state === 'pending' && details
      ? [`Let it in only if the install line printed this fingerprint: \`${details.fingerprint}\``]
      : []
  return (
    <>
      <Answer mark={mark} sentence={sentence} lines={[...compare, ...found, ...partIn(cluster, host)]}>
        <HostActions host={host} />
      </Answer>
      {details && <HostFacts host={host} details={details} />}
      <Logs host={host} />
    </>
  )
}
