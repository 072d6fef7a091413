# The settings of the manual. build.py collects the pages in pages/ beside a copy of this file, and appends "nav".
# They must suit Material 8.2 of Debian 12 and Material 9.6 of Debian 13.
site_name: Quadhsm
docs_dir: pages
use_directory_urls: false # so that the pages can be read without a web server
theme:
  name: material
  custom_dir: theme
  font: false # the theme would load fonts from Google
  icon:
    logo: material/key-variant
  palette:
    primary: blue grey
  features:
    - content.code.copy
    - navigation.footer
    - navigation.tabs
    - navigation.tabs.sticky
extra:
  generator: false
  homepage: index.html
extra_css:
  - site.css
markdown_extensions:
  - attr_list
  - pymdownx.superfences
  - toc:
      permalink: true
      # The anchors of GitHub, which the pages use and tests/checks/docs.sh checks.
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}
