#!/bin/sh
export HOST=example.org PORT=80
mkdir templates
printf 'listen ${PORT};\nname ${HOST};\nkeep $uri;\n' > templates/default.conf.template
for t in templates/*.template; do
  out="$(basename "$t" .template)"
  sed -e "s/\${HOST}/$HOST/g" -e "s/\${PORT}/$PORT/g" "$t" > "$out"
  cat "$out"
done
