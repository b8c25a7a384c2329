import type { ComponentChildren } from 'preact'
import type { Read } from '../live/page-context.ts'
import { ReadError } from './read-error.tsx'
import { Time } from './text.tsx'

type Props = {
  readonly title: string
  readonly age?: number | undefined
  /** The query that the section's content comes from. */
  readonly read?: Read | undefined
  readonly children: ComponentChildren
}

/** A page section, with the title and the age of the data on the left and the content on the right. */
export const Section = ({ title, age, read, children }: Props) => (
  <section>
    <h2>
      {title}{' '}
      {age !== undefined && (
        <small>
          <Time at={age} as="ago" />
        </small>
      )}
    </h2>
    {read && <ReadError of={read} />}
    {children}
  </section>
)

/** Lists name-value pairs, omitting those without a value. */
export const DefinitionList = ({
  facts,
}: {
  readonly facts: readonly (readonly [string, ComponentChildren])[]
}) => (
  <dl>
    {facts.map(
      ([name, value]) =>
        Boolean(value) && (
          <div>
            <dt>{name}</dt>
            <dd>{value}</dd>
          </div>
        ),
    )}
  </dl>
)
