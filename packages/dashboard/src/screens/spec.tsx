import type { LiveCluster, Rotation } from '@drover/protocol'
import { isSilent, shortNames } from '@drover/protocol/say'
import { useAnswer, usePage } from '../live/page.ts'
import { Act, useRight } from '../parts/act.tsx'
import { Answer, Missing } from '../parts/answer.tsx'
import { Changes } from '../parts/changes.tsx'
import { Choice, useField } from '../parts/field.tsx'
import { Part } from '../parts/part.tsx'
import { SpecEditor } from '../parts/spec-editor.tsx'

type Props = { readonly cluster: LiveCluster }

const ROTATED: Readonly<Record<Rotation, string>> = {
  certificates: 'the certificates',
  ca: 'the certificate authority',
  'server-token': 'the server token',
  'agent-token': 'the agent token',
  'encryption-keys': 'the encryption keys',
}

const Upkeep = ({ cluster: { name } }: Props) => {
  const [{ live, now }, what, params] = [usePage(), useField('certificates'), { name }]
  const without = live.hosts
    .filter((host) => host.cluster === name && isSilent(host, live, now))
    .map((host) => host.name)
  return (
    <Part title="Other plans">
      <p class="does">
        <Choice label="Replace" field={what} among={ROTATED} />
        <Act route="cluster.rotate" ask={{ params, body: { what: what.value as Rotation } }}>
          Plan that
        </Act>
      </p>
      <p class="does">
        <Act route="cluster.delete" ask={{ params, body: { confirm: name, release: true } }}>
          Plan to let go of it
        </Act>
        <Act route="cluster.delete" ask={{ params, body: { confirm: name } }}>
          Plan to delete it
        </Act>
        {without.length > 0 && (
          <Act route="cluster.delete" ask={{ params, body: { confirm: name, without } }}>
            Plan to delete it without its silent hosts
          </Act>
        )}
      </p>
    </Part>
  )
}

const sentenceOf = ({ name, run, differs, waits }: LiveCluster) => {
  if (run !== null) return { mark: 'work', sentence: `A run on ${name} isn't finished.` } as const
  if (differs === null)
    return { mark: 'wait', sentence: `Drover can't tell now whether ${name} matches its spec.` } as const
  if (differs.length > 0)
    return {
      mark: 'ask',
      sentence: `${name} doesn't match its spec on ${shortNames(differs)}: plan it again.`,
    } as const
  if (waits.length === 0) return { mark: 'well', sentence: `${name} matches its spec.` } as const
  return {
    mark: 'wait',
    sentence: `Drover can't tell whether ${name} matches its spec on ${shortNames([...new Set(waits.flatMap(({ on }) => on))])}.`,
  } as const
}

/** The screen for viewing and editing a cluster's spec. */
export const Spec = ({ cluster }: Props) => {
  const { name, run } = cluster
  const [spec, mayPlan] = [useAnswer('cluster.spec', { params: { name } }), useRight('operate')]
  const plans = useAnswer(
    'forecast.list',
    { query: { cluster: name, approved: 'yes', limit: '20' } },
    run?.state,
  ).value
  if (spec.value === null) return <Missing refusal={spec.refusal} />
  return (
    <>
      <Answer
        {...sentenceOf(cluster)}
        lines={
          spec.value.isOriginal
            ? []
            : ['Drover wrote this text from what it has stored, so it has no comments.']
        }
      />
      <Part title="Spec">
        <SpecEditor spec={spec.value} cluster={name} />
      </Part>
      {mayPlan && <Upkeep cluster={cluster} />}
      <Changes title="Earlier" plans={plans} />
    </>
  )
}
