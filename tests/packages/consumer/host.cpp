// Usage: host NODEDIR
int run_plugin(const char* directory);

int main(int argc, char** argv) { return argc == 2 ? run_plugin(argv[1]) : 2; }
