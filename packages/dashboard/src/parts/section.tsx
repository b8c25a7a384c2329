import type { ComponentChildren } from 'preact'
import { Time } from './text.tsx'

type Props = {
  readonly title: string
  readonly age?: number | undefined
  readonly children: ComponentChildren
}

/** A page section, with the title and the age of the data on the left and the content on the right. */
export const Section = ({ title, age, children }: Props) => (
  <section>
    <h2>
      {title}{' '}
      {age !== undefined && (
        <small>
          <Time at={age} as="ago" />
        </small>
      )}
    </h2>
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
